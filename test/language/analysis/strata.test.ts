/** Tests stratification. */

import { expect, test } from 'vitest';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { strata } from '../../../src/language/analysis/strata.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { node, protocol, whole } from './support.ts';

test('an aggregated relation is in a lower stratum than its reader', () => {
  expect(strata(whole(protocol('voting'), 'leader'))).toEqual({
    kind: 'stratified',
    strata: [['votes'], ['tally', 'done']],
  });
});

test('a cycle through negation is rejected only within one tick', () => {
  const program = node(
    'relation a(x: int)\nrelation b(x: int)\na(x) :- in(x), !b(x)\nb(x) :+ a(x)',
    'channel in(x: int): client -> node',
  );
  expect(strata(whole(program)).kind).toBe('stratified');
  const now = (clause: Clause): Clause => ({ ...clause, kind: 'now' });
  const { role } = componentOfRole(program, 'node');
  const cyclic = strata({ program, role, clauses: role.clauses.map(now) });
  expect(cyclic).toEqual({ kind: 'cyclic', relations: ['a', 'b'], clause: 'node.1' });
});
