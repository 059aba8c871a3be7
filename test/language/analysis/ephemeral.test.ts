/** Tests which relations hold their facts for one tick only. */

import { expect, test } from 'vitest';
import { ephemeralRelations } from '../../../src/language/analysis/ephemeral.ts';
import { node, whole } from './support.ts';

test.each([
  ['an input that is delayed, and its view', 'r(x) :+ put(x)  s(x) :- r(x)', ['r', 's']],
  ['a persisted relation', 'r(x) :+ put(x)  persist r  s(x) :- r(x)', []],
  ['a relation kept through a subset', 'r(x) :+ put(x)  s(x) :- r(x), x > 0  r(x) :+ s(x)', []],
  ['a copy of state', 'r(x) :- put(x)  persist r  s(x) :+ r(x)', []],
])('the ephemeral relations of %s', (_, clauses, expected) => {
  const members = `relation r(x: int)  relation s(x: int)  ${clauses}`;
  const program = node(members, 'channel put(x: int): client -> node');
  expect([...ephemeralRelations(whole(program))]).toEqual(expected);
});
