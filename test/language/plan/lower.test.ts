/** The invariants that survive when a role is split into components. */
import { expect, test } from 'vitest';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { lowerPlacement } from '../../../src/language/plan/lower.ts';
import type { PlacedComponent } from '../../../src/language/plan/placement.ts';
import { load } from '../../engine/verify/support.ts';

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

function component(home: boolean, clauses: readonly (Clause | undefined)[]): PlacedComponent {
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

function invariantsOf(...components: readonly PlacedComponent[]): readonly string[] {
  const lowered = lowerPlacement(program, { components, forwards: [], kept: [] });
  return lowered.program.invariants.map((invariant) => invariant.name);
}

// A plan may process a message in a later tick than the one in which it arrives.
test('a `now` invariant is kept only if one process has all its relations and it reads no channel', () => {
  expect(invariantsOf(component(true, [seen, other]))).toEqual(['both', 'ever']);
  expect(invariantsOf(component(true, [seen]), component(false, [other]))).toEqual(['ever']);
});
