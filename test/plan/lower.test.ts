/** What becomes of a program's invariants when a role is split. */
import { expect, test } from 'vitest';
import type { Clause } from '../../src/ir/clause.ts';
import { lowerPlacement } from '../../src/plan/lower.ts';
import type { PlacedPart } from '../../src/plan/placement.ts';
import { load } from '../verify/judge.ts';

const program = load(`
role client external
role server {
  relation seen(x: int)
  relation other(x: int)

  seen(x) :- put(_, x)
  other(x) :- look(_, x)
}

channel put(c: client, x: int): client -> server
channel look(c: client, x: int): client -> server

invariant got now: seen(x) => put(_, x)
invariant both now: seen(x), other(y) => x != y
invariant ever: seen(x), other(y) => x != y
`);

const [seen, other] = program.roles.find((role) => role.name === 'server')?.clauses ?? [];

function part(home: boolean, clauses: readonly (Clause | undefined)[]): PlacedPart {
  return {
    role: 'server',
    home,
    by: 'original',
    clauses: clauses.flatMap((clause) => clause ?? []),
    relayed: [],
    policy: null,
    instances: 1,
  };
}

function invariantsOf(...parts: readonly PlacedPart[]): readonly string[] {
  const lowered = lowerPlacement(program, { parts, forwards: [], kept: [] });
  return lowered.program.invariants.map((invariant) => invariant.name);
}

// A plan may take a message in a later tick than the one in which it arrives, where processes take turns.
test('what an invariant says of one node is kept where one process has all of it, and it names no message', () => {
  expect(invariantsOf(part(true, [seen, other]))).toEqual(['both', 'ever']);
  expect(invariantsOf(part(true, [seen]), part(false, [other]))).toEqual(['ever']);
});
