/** Parses a release and generates its code in a process of its own, so that a supervisor needs neither. */

import type { ExecLimits } from '../../engine/exec/node-code.ts';
import type { Program } from '../../language/ir/program.ts';
import { apart } from '../runtime/supervisor/apart.ts';
import { generate, type RoleSources } from '../runtime/supervisor/code-generator.ts';
import type { Release } from './release.ts';

/** All groups of a release share this. Each sets its own identity in `program`. */
export interface CompiledRelease {
  readonly program: Program;
  readonly sources: RoleSources;
}

async function compile(release: Release, limits: ExecLimits): Promise<CompiledRelease> {
  const { programOf } = await import('./release-program.ts');
  const program = programOf(release, 0);
  return { program, sources: await generate(program, limits) };
}

export const compileApart: typeof compile = apart(import.meta.url, 'release-compiler', compile);
