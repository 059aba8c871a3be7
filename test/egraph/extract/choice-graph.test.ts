import { expect, test } from 'vitest';
import { choiceGraph } from '../../../src/egraph/extract/choice-graph.ts';
import { choose, chooseBest } from '../../../src/egraph/extract/choose.ts';
import { judgeSelection } from '../../../src/egraph/extract/selection.ts';
import { choicesOfSerialized } from '../../../src/egraph/extract/sources.ts';
import { readSerialized } from '../../../src/egraph/read-serialized.ts';
import { covering, cyclic, made, mathematics, sharing } from './support/families.ts';

const leaf = { cost: 1, children: [] };

test('what is no graph of choices is said, every problem at once', () => {
  const bad = choiceGraph(
    [
      [{ cost: Number.NaN, children: [] }],
      [{ cost: -1, children: [] }],
      [{ cost: 1, children: [9] }],
    ],
    [3, 0],
  );
  expect(bad.kind === 'err' && bad.error.map(({ message }) => message)).toEqual([
    'root 3 is none of 3 classes',
    'node 0 of class 0 costs NaN; a cost is 0 or more',
    'node 0 of class 1 costs -1; a cost is 0 or more',
    'node 0 of class 2 needs class 9, which is none of 3',
  ]);
});

test('a root without a finite term has no answer', async () => {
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
    const graph = made(classes, [0]);
    expect(choose(graph), name).toEqual({ kind: 'none', roots: [0] });
    expect(await chooseBest(graph), name).toEqual({ kind: 'none', roots: [0] });
  }
});

test('without roots the empty answer is the best', () => {
  expect(choose(made([[leaf]], []))).toMatchObject({ kind: 'found', cost: 0, isOptimal: true });
  expect(choose(made([], []))).toMatchObject({ kind: 'found', cost: 0, isOptimal: true });
});

test('a class that is needed twice is paid once', () => {
  const graph = made(
    [[{ cost: 1, children: [1, 1, 2] }], [{ cost: 5, children: [2] }], [leaf]],
    [0, 2],
  );
  expect(choose(graph)).toMatchObject({ cost: 7, isOptimal: true });
});

test('the checker finds what is wrong with an answer', () => {
  const graph = made([[leaf, { cost: 1, children: [1] }], [{ cost: 1, children: [0] }]], [0]);
  const faultOf = (...selection: readonly number[]): unknown => {
    const judged = judgeSelection(graph, Int32Array.from(selection));
    return judged.kind === 'invalid' ? judged.fault.kind : judged.cost;
  };
  expect(faultOf(0, -1)).toBe(1);
  expect(faultOf(-1, -1)).toBe('nothing chosen');
  expect(faultOf(1, -1)).toBe('nothing chosen');
  expect(faultOf(1, 2)).toBe('cycle');
  expect(faultOf(2, 2)).toBe('node of another class');
  expect(faultOf(1, 1)).toBe('node of another class');
});

test('serialized graphs say what is wrong with them', () => {
  const text = (cost: string): string =>
    `{"nodes":{"a":{"op":"f","children":[],"eclass":"1","cost":${cost},"subsumed":true}},"root_eclasses":["1"]}`;
  const read = (cost: string, subsumed: 'allowed' | 'forbidden' = 'allowed') => {
    const data = readSerialized(text(cost));
    if (data.kind === 'err') return data;
    const choices = choicesOfSerialized(data.value, { subsumed });
    return choices.kind === 'err' ? choices : choose(choices.value.graph);
  };
  expect(read('2')).toMatchObject({ kind: 'found', cost: 2 });
  expect(read('2', 'forbidden')).toEqual({ kind: 'none', roots: [0] });
  expect(read('-2')).toMatchObject({ kind: 'err', error: [{ kind: 'cost' }] });
  expect(read('null')).toMatchObject({ kind: 'err' });
});

test('graphs of every kind get a valid answer within the steps allowed', () => {
  const graphs = [sharing(1, 400, 30), covering(1, 200, 80), cyclic(1, 3000), mathematics(1, 5)];
  for (const graph of graphs) {
    const answer = choose(graph, { stepsMax: 100_000 });
    if (answer.kind === 'none') throw new Error('every family has answers');
    expect(judgeSelection(graph, answer.selection)).toMatchObject({ cost: answer.cost });
    expect(answer.bound).toBeLessThanOrEqual(answer.cost);
  }
});

test('work ends when it is told to, with the best so far', async () => {
  const graph = sharing(2, 300, 20);
  const isOver = (): boolean => true;
  const answer = await chooseBest(graph, { isOver });
  expect(answer).toMatchObject({ kind: 'found', isOptimal: false });
  const stepsMax = 200_000;
  expect(choose(graph, { stepsMax })).toEqual(choose(graph, { stepsMax }));
});
