import { expect, test } from 'vitest';
import { company } from '../../rules/shared/coordinator/company.ts';
import { componentOfRole } from '../../src/analysis/component.ts';
import { loadProgram } from '../../src/syntax/load.ts';

/** Whether some clause can read both what depends on the channels named and what doesn't. */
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
  return company(componentOfRole(loaded.value.program, 'server'))(new Set(keyed));
}

test('channels that no clause joins are strangers, whatever they send', () => {
  const apart = 'out@c(x) :~ a(x), client(c)\n  out@c(x) :~ b(x), client(c)';
  expect(meets(apart, ['left'])).toBe(false);
  expect(meets(apart, ['left', 'right'])).toBe(false);
});

test('a clause that reads what two of them lead to joins them', () => {
  const joined = 'out@c(x) :~ a(x), b(x), client(c)';
  expect(meets(joined, ['left'])).toBe(true);
  expect(meets(joined, ['left', 'right'])).toBe(false);
});

test('what depends on no channel is company for those that it is read with', () => {
  const timed = 'out@c(x) :~ beat(), a(x), client(c)\n  out@c(x) :~ b(x), client(c)';
  expect(meets(timed, ['left', 'right'])).toBe(true);
  expect(meets(timed, ['right'])).toBe(false);
});
