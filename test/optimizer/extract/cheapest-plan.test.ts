/** Compares the dynamic program for the cheapest plan with exhaustive enumeration. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { classId } from '../../../src/egraph/ids.ts';
import {
  bestOfRole,
  cheapestForest,
  forestOf,
  type PlanTree,
} from '../../../src/optimizer/extract/cheapest-plan.ts';
import type { RoleTable } from '../../../src/optimizer/extract/plan-table.ts';
import { allTrees, rankOf } from './support/all-trees.ts';
import { cutOf, leafOf, roleTables, tableOf } from './support/random-table.ts';

const microsecond = 1e6;

function compareRanks(a: PlanTree, b: PlanTree): number {
  const left = rankOf(a);
  const right = rankOf(b);
  for (const [at, term] of left.entries()) {
    const other = right[at] ?? 0;
    if (term !== other) return term < other ? -1 : 1;
  }
  return 0;
}

function bestByEnumeration(role: RoleTable, period: number): readonly PlanTree[] {
  const fitting = allTrees(role, 4).filter(
    (tree) => forestOf(tableOf([role]), [tree]).period <= period,
  );
  // Trees that differ only in surplus processes count as one plan.
  const seen = new Set<string>();
  return [...fitting].sort(compareRanks).filter((tree) => {
    const [, , hops, , , names] = rankOf(tree);
    const plan = `${hops} ${names}`;
    if (seen.has(plan)) return false;
    seen.add(plan);
    return true;
  });
}

for (const cyclic of [false, true]) {
  test(`the cheapest plans match exhaustive enumeration ${cyclic ? 'in spaces with cycles' : 'in random spaces'}`, () => {
    let found = 0;
    fc.assert(
      fc.property(roleTables({ cyclic }), fc.integer({ min: 1, max: 12 }), (role, micros) => {
        const period = micros * microsecond;
        const choice = bestOfRole(role, period);
        const [best] = bestByEnumeration(role, period);
        expect(choice && rankOf(choice.tree)).toEqual(best && rankOf(best));
        if (best !== undefined) found += 1;
      }),
      { seed: 7, numRuns: cyclic ? 60 : 150 },
    );
    expect(found).toBeGreaterThan(20);
  });
}

const relay = leafOf({ time: 4, machines: 1, keys: null, name: 'relay' });
const whole = leafOf({ time: 10, machines: 1, keys: null, name: 'whole' });
const rest = leafOf({ time: 9, machines: 1, keys: 100, name: 'rest' });

const relayed: RoleTable = {
  role: 'leader',
  root: classId(0),
  cyclic: false,
  classes: [
    { id: classId(2), nodes: [rest] },
    { id: classId(1), nodes: [relay] },
    { id: classId(0), nodes: [whole, cutOf(1, 2, 1)] },
  ],
};

test('a component gets the fewest processes that suffice, and at least two if it is partitioned', () => {
  const machines = (micros: number) =>
    cheapestForest(tableOf([relayed]), micros * microsecond)?.machines;
  expect(machines(10)).toBe(1);
  expect(machines(9)).toBe(3);
  expect(machines(4.5)).toBe(3);
  expect(machines(4)).toBe(4);
  expect(machines(3.9)).toBe(undefined);
});

test('ties are broken by name, regardless of the order of the e-nodes', () => {
  const twin = (name: string) => leafOf({ time: 4, machines: 1, keys: null, name });
  const named = (names: readonly string[]): RoleTable => ({
    ...relayed,
    classes: [{ id: classId(0), nodes: names.map(twin) }],
  });
  for (const names of [
    ['a', 'b', 'c'],
    ['c', 'b', 'a'],
  ]) {
    const choice = bestOfRole(named(names), 4 * microsecond);
    expect(choice?.cost.keys).toEqual(['a']);
  }
});
