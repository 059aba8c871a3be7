/** Compares the DAG solvers with brute force on small random graphs. */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { ChoiceGraph } from '../../../src/egraph/extract/dag/choice-graph.ts';
import { buildIlp } from '../../../src/egraph/extract/dag/ilp.ts';
import { solveIlp } from '../../../src/egraph/extract/dag/ilp-solver.ts';
import { rankedSolutions } from '../../../src/egraph/extract/dag/k-best.ts';
import { solveMinMax } from '../../../src/egraph/extract/dag/min-max.ts';
import { checkSelection } from '../../../src/egraph/extract/dag/selection.ts';
import {
  type Solution,
  solveByBranching,
  solveHeuristic,
} from '../../../src/egraph/extract/dag/solve.ts';
import { allSolutions } from './support/brute-force.ts';
import { anySmall } from './support/families.ts';

/** Runs a check on many small graphs. A failure reports the seed of its graph. */
async function forSmallGraphs(
  count: number,
  check: (graph: ChoiceGraph, seed: number) => void | Promise<void>,
): Promise<void> {
  for (let seed = 0; seed < count; seed++) {
    try {
      await check(anySmall(Prng.fromSeed(seed)), seed);
    } catch (cause) {
      throw new Error(`the check failed on the graph of seed ${seed}`, { cause });
    }
  }
}

function expectValid(graph: ChoiceGraph, solution: Solution): void {
  if (solution.kind === 'none') return;
  expect(checkSelection(graph, solution.selection)).toMatchObject({
    kind: 'valid',
    cost: solution.cost,
  });
}

test('branch and bound finds the optimum, or reports that there is no solution', async () => {
  let unsolvable = 0;
  await forSmallGraphs(2000, (graph) => {
    const [best] = allSolutions(graph);
    const solution = solveByBranching(graph);
    expectValid(graph, solution);
    if (best === undefined) {
      unsolvable++;
      expect(solution.kind).toBe('none');
    } else expect(solution).toMatchObject({ isOptimal: true, cost: best.cost, bound: best.cost });
  });
  expect(unsolvable).toBeGreaterThan(100);
});

test("the optimum lies between the heuristic's lower bound and its cost", async () => {
  let optimal = 0;
  let found = 0;
  await forSmallGraphs(1000, (graph) => {
    const [best] = allSolutions(graph);
    const solution = solveHeuristic(graph);
    expectValid(graph, solution);
    if (best === undefined || solution.kind === 'none') return;
    found++;
    if (solution.cost === best.cost) optimal++;
    expect(solution.cost).toBeGreaterThanOrEqual(best.cost);
    expect(solution.bound).toBeLessThanOrEqual(best.cost);
  });
  expect(optimal / found).toBeGreaterThan(0.99);
});

test('the ILP finds the optimum, also in cyclic graphs', async () => {
  const options = { limit: 1e6, shouldStop: () => false };
  await forSmallGraphs(60, async (graph) => {
    const [best] = allSolutions(graph);
    const { better, bound } = await solveIlp(graph, buildIlp(graph), options);
    if (best === undefined) expect(better).toBeUndefined();
    else {
      const checked = better && checkSelection(graph, better);
      expect(checked).toMatchObject({ kind: 'valid', cost: best.cost });
      expect(bound).toBeCloseTo(best.cost, 6);
    }
  });
});

test('`rankedSolutions` enumerates distinct solutions in order of cost', async () => {
  await forSmallGraphs(150, (graph) => {
    const all = allSolutions(graph).slice(0, 12);
    const ranked = rankedSolutions(graph);
    const seen = new Set<string>();
    for (const { cost } of all) {
      const next = ranked.next().value;
      expect(next).toMatchObject({ cost, isOptimal: true });
      seen.add(next?.selection.join() ?? '');
    }
    expect(seen.size).toBe(all.length);
    if (all.length < 12) expect(ranked.next().done).toBe(true);
  });
});

test('`solveMinMax` minimizes the largest load', async () => {
  await forSmallGraphs(60, async (graph, seed) => {
    const prng = Prng.fromSeed(seed);
    const loads = [0, 1].map(() => graph.costs.map(() => prng.below(6)));
    const maxLoadOf = (selection: Int32Array): number =>
      Math.max(...loads.map((load) => selection.reduce((sum, node) => sum + (load[node] ?? 0), 0)));
    const all = allSolutions(graph).map(({ selection }) => maxLoadOf(selection));
    const solution = await solveMinMax(graph, loads);
    if (all.length === 0) expect(solution.kind).toBe('none');
    else expect(solution).toMatchObject({ maxLoad: Math.min(...all), isOptimal: true });
  });
});
