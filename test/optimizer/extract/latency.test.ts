/** The search for the plan with the lowest latency. */

import { expect, test } from 'vitest';
import { runToCompletion } from '../../../src/base/time-slice.ts';
import { classId } from '../../../src/egraph/ids.ts';
import type { PlanForest, PlanTree } from '../../../src/optimizer/extract/cheapest-plan.ts';
import { searchByLatencyTimeSliced } from '../../../src/optimizer/extract/latency.ts';
import type { RoleTable } from '../../../src/optimizer/extract/plan-table.ts';
import { cutOf, leafOf, tableOf } from './support/random-table.ts';

const alone = (name: string, time: number) => leafOf({ time, machines: 1, keys: null, name });

/** A forward costs a hop of 240 µs. A cut without a forward only takes work off the path. */
function latencyOf(forest: PlanForest): number {
  const of = (tree: PlanTree): number =>
    tree.kind === 'leaf'
      ? tree.leaf.picoseconds / 1e6
      : 240 * tree.cut.forwards.length + of(tree.stay);
  return forest.trees.reduce((sum, tree) => sum + of(tree), 0);
}

const role: RoleTable = {
  role: 'leader',
  root: classId(0),
  cyclic: false,
  classes: [
    { id: classId(2), nodes: [alone('rest', 6)] },
    { id: classId(1), nodes: [alone('half', 4)] },
    { id: classId(0), nodes: [alone('whole', 10), cutOf(1, 2, 1), cutOf(1, 2, 0)] },
  ],
};

const search = (cap: number, period: number, tolerance: number = 0) =>
  runToCompletion(
    searchByLatencyTimeSliced(tableOf([role]), {
      cap,
      period: period * 1e6,
      tolerance,
      latencyOf,
      known: [],
    }),
  );

test('a cut lowers latency only if it needs no forward', () => {
  const { ranked, complete } = search(4, Number.POSITIVE_INFINITY);
  expect(ranked.map((forest) => latencyOf(forest))).toEqual([4, 10, 244]);
  expect(complete).toBe(true);
});

test('the ranked plans respect the cap and the target', () => {
  expect(search(1, Number.POSITIVE_INFINITY).ranked.map(latencyOf)).toEqual([10]);
  expect(search(4, 7).ranked.map(latencyOf)).toEqual([4, 244]);
  expect(search(4, 3).ranked).toEqual([]);
});

test('an extra machine must save more latency than the tolerance', () => {
  expect(search(4, Number.POSITIVE_INFINITY, 1.4).ranked.map(latencyOf)).toEqual([4, 10, 244]);
  expect(search(4, Number.POSITIVE_INFINITY, 1.6).ranked.map(latencyOf)).toEqual([10, 4, 244]);
});

test('a search with too many cuts is reported as incomplete', () => {
  const depth = 12;
  const classes = Array.from({ length: depth }, (_, id) => ({
    id: classId(id),
    nodes: [alone(`p${id}`, depth - id), ...(id + 1 < depth ? [cutOf(id + 1, id + 1, 0)] : [])],
  })).reverse();
  const deep: RoleTable = { role: 'leader', root: classId(0), cyclic: false, classes };
  const options = {
    cap: 10_000,
    period: Number.POSITIVE_INFINITY,
    tolerance: 0,
    latencyOf,
    known: [],
  };
  const { ranked, complete } = runToCompletion(searchByLatencyTimeSliced(tableOf([deep]), options));
  expect(complete).toBe(false);
  expect(ranked.length).toBeGreaterThan(100);
});
