/** The pre-filter that partial partitioning applies to candidate sets of keyed channels. */

import { expect, test } from 'vitest';
import { interactionFilter } from '../../../rules/shared/coordinator/match.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';

/**
 * Checks whether some clause can combine state that depends on the keyed channels with other state.
 */
function meets(clauses: string, keyed: readonly string[]): boolean {
  const text = `
role client external
role server {
  relation a(x: int)
  relation b(x: int)
  timer beat every 10
  a(x) :- left(x)
  b(x) :- right(x)
  persist a
  persist b
  ${clauses}
}
channel left(x: int): client -> server
channel right(x: int): client -> server
channel out(x: int): server -> client
`;
  const loaded = loadProgram({ name: 'test.ir', text });
  if (loaded.kind === 'err') throw new Error(loaded.error.map(({ code }) => code).join());
  return interactionFilter(componentOfRole(loaded.value.program, 'server'))(new Set(keyed));
}

test('channels that no clause joins do not interact, even if they share an output', () => {
  const apart = 'out@c(x) :~ a(x), client(c)\n  out@c(x) :~ b(x), client(c)';
  expect(meets(apart, ['left'])).toBe(false);
  expect(meets(apart, ['left', 'right'])).toBe(false);
});

test('two channels interact if a clause joins relations derived from them', () => {
  const joined = 'out@c(x) :~ a(x), b(x), client(c)';
  expect(meets(joined, ['left'])).toBe(true);
  expect(meets(joined, ['left', 'right'])).toBe(false);
});

test('a channel interacts with channel-independent state that a clause joins it with', () => {
  const timed = 'out@c(x) :~ beat(), a(x), client(c)\n  out@c(x) :~ b(x), client(c)';
  expect(meets(timed, ['left', 'right'])).toBe(true);
  expect(meets(timed, ['right'])).toBe(false);
});
