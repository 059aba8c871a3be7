/** Parses the text of a release. A supervisor leaves that to `compile-apart.ts`. */

import { invariant } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { withParameters } from '../../language/ir/constant.ts';
import type { Program } from '../../language/ir/program.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import type { Release } from './release.ts';

const loadRelease = memoized(({ text, source }: Release): Program => {
  const loaded = loadProgram({ name: `${source.name}.ir`, text });
  invariant(loaded.kind === 'ok', 'the text of a release loads');
  return loaded.value.program;
});

/** Returns the program of a group. `identity` must differ between all groups that share a network. */
export function programOf(release: Release, identity: number): Program {
  const { parameters, identityParameter } = release;
  return withParameters(loadRelease(release), { ...parameters, [identityParameter]: identity });
}
