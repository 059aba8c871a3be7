import { expect, test } from 'vitest';
import { cheapestTrees } from '../../../src/egraph/extract/cheapest-trees.ts';
import { choose, chooseBest } from '../../../src/egraph/extract/choose.ts';
import { judgeSelection } from '../../../src/egraph/extract/selection.ts';
import { publishedGraph, references } from './support/collection.ts';

const proved = references.filter(({ isProved }) => isProved);

test('the collection is there', () => {
  expect(references.length).toBe(73);
  expect(proved.length).toBe(72);
});

test('the best trees cost what published extractors say', () => {
  // A root may be listed twice, and is then counted twice in the reference.
  const ofOneRoot = references.filter(({ roots }) => roots === 1);
  expect(ofOneRoot.length).toBeGreaterThan(50);
  for (const { file, tree } of ofOneRoot) {
    const graph = publishedGraph(file);
    const [root = 0] = graph.roots;
    expect(cheapestTrees(graph).treeCosts[root], file).toBeCloseTo(tree, 6);
  }
});

test('the search alone finds the optimum of every graph that has a proved one', () => {
  const missed = proved.filter(({ file, program }) => {
    const graph = publishedGraph(file);
    const answer = choose(graph);
    if (answer.kind === 'none') return true;
    expect(answer.bound, file).toBeLessThanOrEqual(program + 1e-6);
    expect(judgeSelection(graph, answer.selection)).toMatchObject({ cost: answer.cost });
    return answer.cost > program + 1e-6;
  });
  expect(missed).toEqual([]);
});

test.each(proved)('the optimum of $file is proved', async ({ file, program }) => {
  const answer = await chooseBest(publishedGraph(file));
  expect(answer).toMatchObject({ kind: 'found', isOptimal: true });
  if (answer.kind === 'found') expect(answer.cost).toBeCloseTo(program, 6);
});
