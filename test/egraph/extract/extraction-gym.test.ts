/** Compares the extractors with published results on graphs from extraction-gym. */

import { expect, test } from 'vitest';
import { cheapestTrees } from '../../../src/egraph/extract/dag/cheapest-trees.ts';
import { checkSelection } from '../../../src/egraph/extract/dag/selection.ts';
import { solveExact, solveHeuristic } from '../../../src/egraph/extract/dag/solve.ts';
import { publishedGraph, references } from './support/extraction-gym.ts';

const withOptimum = references.filter(({ isProved }) => isProved);

test('the reference data lists 73 graphs, 72 of them with a known optimum', () => {
  expect(references.length).toBe(73);
  expect(withOptimum.length).toBe(72);
});

test('tree costs equal those of the published extractors', () => {
  // The reference counts a root twice if it is listed twice.
  const ofOneRoot = references.filter(({ roots }) => roots === 1);
  expect(ofOneRoot.length).toBeGreaterThan(50);
  for (const { file, tree } of ofOneRoot) {
    const graph = publishedGraph(file);
    const [root = 0] = graph.roots;
    expect(cheapestTrees(graph).treeCosts[root], file).toBeCloseTo(tree, 6);
  }
});

test('the heuristic finds every known optimum', () => {
  const missed = withOptimum.filter(({ file, program }) => {
    const graph = publishedGraph(file);
    const solution = solveHeuristic(graph);
    if (solution.kind === 'none') return true;
    expect(solution.bound, file).toBeLessThanOrEqual(program + 1e-6);
    expect(checkSelection(graph, solution.selection)).toMatchObject({ cost: solution.cost });
    return solution.cost > program + 1e-6;
  });
  expect(missed).toEqual([]);
});

test.each(withOptimum)(
  '`solveExact` finds the optimum of $file and shows that it is optimal',
  async ({ file, program }) => {
    const solution = await solveExact(publishedGraph(file));
    expect(solution).toMatchObject({ kind: 'found', isOptimal: true });
    if (solution.kind === 'found') expect(solution.cost).toBeCloseTo(program, 6);
  },
);
