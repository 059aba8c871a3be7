/** Tests the validation of choice graphs and selections, and edge cases of the DAG solvers. */

import { expect, test } from 'vitest';
import { choiceGraph } from '../../../src/egraph/extract/dag/choice-graph.ts';
import { choicesOfSerialized } from '../../../src/egraph/extract/dag/convert.ts';
import { checkSelection } from '../../../src/egraph/extract/dag/selection.ts';
import { solveExact, solveHeuristic } from '../../../src/egraph/extract/dag/solve.ts';
import { readSerialized } from '../../../src/egraph/serialize.ts';
import { covering, cyclic, graphOfClasses, mathematics, sharing } from './support/families.ts';

const leaf = { cost: 1, children: [] };

test('all problems of an invalid choice graph are reported at once', () => {
  const bad = choiceGraph(
    [
      [{ cost: Number.NaN, children: [] }],
      [{ cost: -1, children: [] }],
      [{ cost: 1, children: [9] }],
    ],
    [3, 0],
  );
  expect(bad.kind === 'err' && bad.error.map(({ message }) => message)).toEqual([
    'root 3 is not one of the 3 classes',
    'node 0 of class 0 costs NaN; costs must be 0 or more',
    'node 0 of class 1 costs -1; costs must be 0 or more',
    'node 0 of class 2 has child 9, which is not one of the 3 classes',
  ]);
});

test('a root without a finite term has no solution', async () => {
  const cases = [
    { name: 'a class without nodes', classes: [[]] },
    { name: 'a node that needs itself', classes: [[{ cost: 1, children: [0] }]] },
    {
      name: 'two that need each other',
      classes: [[{ cost: 1, children: [1] }], [{ cost: 0, children: [0] }]],
    },
    { name: 'forbidden nodes only', classes: [[{ cost: Number.POSITIVE_INFINITY, children: [] }]] },
    { name: 'a child without nodes', classes: [[{ cost: 1, children: [1] }], []] },
  ];
  for (const { name, classes } of cases) {
    const graph = graphOfClasses(classes, [0]);
    expect(solveHeuristic(graph), name).toEqual({ kind: 'none', roots: [0] });
    expect(await solveExact(graph), name).toEqual({ kind: 'none', roots: [0] });
  }
});

test('without roots, the empty solution is optimal', () => {
  expect(solveHeuristic(graphOfClasses([[leaf]], []))).toMatchObject({
    kind: 'found',
    cost: 0,
    isOptimal: true,
  });
  expect(solveHeuristic(graphOfClasses([], []))).toMatchObject({
    kind: 'found',
    cost: 0,
    isOptimal: true,
  });
});

test('a shared class is paid for once', () => {
  const graph = graphOfClasses(
    [[{ cost: 1, children: [1, 1, 2] }], [{ cost: 5, children: [2] }], [leaf]],
    [0, 2],
  );
  expect(solveHeuristic(graph)).toMatchObject({ cost: 7, isOptimal: true });
});

test('`checkSelection` reports the fault of an invalid selection', () => {
  const graph = graphOfClasses(
    [[leaf, { cost: 1, children: [1] }], [{ cost: 1, children: [0] }]],
    [0],
  );
  const faultOf = (...selection: readonly number[]): unknown => {
    const checked = checkSelection(graph, Int32Array.from(selection));
    return checked.kind === 'invalid' ? checked.fault.kind : checked.cost;
  };
  expect(faultOf(0, -1)).toBe(1);
  expect(faultOf(-1, -1)).toBe('nothing chosen');
  expect(faultOf(1, -1)).toBe('nothing chosen');
  expect(faultOf(1, 2)).toBe('cycle');
  expect(faultOf(2, 2)).toBe('node of another class');
  expect(faultOf(1, 1)).toBe('node of another class');
});

test('serialized graphs are validated, and subsumed nodes can be forbidden', () => {
  const text = (cost: string): string =>
    `{"nodes":{"a":{"op":"f","children":[],"eclass":"1","cost":${cost},"subsumed":true}},"root_eclasses":["1"]}`;
  const read = (cost: string, subsumed: 'allowed' | 'forbidden' = 'allowed') => {
    const data = readSerialized(text(cost));
    if (data.kind === 'err') return data;
    const choices = choicesOfSerialized(data.value, { subsumed });
    return choices.kind === 'err' ? choices : solveHeuristic(choices.value.graph);
  };
  expect(read('2')).toMatchObject({ kind: 'found', cost: 2 });
  expect(read('2', 'forbidden')).toEqual({ kind: 'none', roots: [0] });
  expect(read('-2')).toMatchObject({ kind: 'err', error: [{ kind: 'cost' }] });
  expect(read('null')).toMatchObject({ kind: 'err' });
});

test('every family of graphs gets a valid solution within a small budget', () => {
  const graphs = [sharing(1, 400, 30), covering(1, 200, 80), cyclic(1, 3000), mathematics(1, 5)];
  for (const graph of graphs) {
    const solution = solveHeuristic(graph, { stepsMax: 100_000 });
    if (solution.kind === 'none') throw new Error('every family has a solution');
    expect(checkSelection(graph, solution.selection)).toMatchObject({ cost: solution.cost });
    expect(solution.bound).toBeLessThanOrEqual(solution.cost);
  }
});

test('a stopped search returns its best solution so far, deterministically', async () => {
  const graph = sharing(2, 300, 20);
  const shouldStop = (): boolean => true;
  const solution = await solveExact(graph, { shouldStop });
  expect(solution).toMatchObject({ kind: 'found', isOptimal: false });
  const stepsMax = 200_000;
  expect(solveHeuristic(graph, { stepsMax })).toEqual(solveHeuristic(graph, { stepsMax }));
});
