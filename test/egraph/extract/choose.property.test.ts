import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { chooseBalanced } from '../../../src/egraph/extract/balance.ts';
import type { ChoiceGraph } from '../../../src/egraph/extract/choice-graph.ts';
import { type Answer, choose, chooseByBranching } from '../../../src/egraph/extract/choose.ts';
import { programOf } from '../../../src/egraph/extract/program.ts';
import { rankedAnswers } from '../../../src/egraph/extract/rank.ts';
import { judgeSelection } from '../../../src/egraph/extract/selection.ts';
import { solveProgram } from '../../../src/egraph/extract/solve-program.ts';
import { allAnswers } from './support/brute-force.ts';
import { anySmall } from './support/families.ts';

/** Runs a check on many small graphs; a failure names the seed that makes the graph. */
async function forSmallGraphs(
  count: number,
  check: (graph: ChoiceGraph, seed: number) => void | Promise<void>,
): Promise<void> {
  for (let seed = 0; seed < count; seed++) {
    try {
      await check(anySmall(Prng.fromSeed(seed)), seed);
    } catch (cause) {
      throw new Error(`the graph of seed ${seed}`, { cause });
    }
  }
}

function expectValid(graph: ChoiceGraph, answer: Answer): void {
  if (answer.kind === 'none') return;
  expect(judgeSelection(graph, answer.selection)).toMatchObject({
    kind: 'valid',
    cost: answer.cost,
  });
}

test('branching finds the best of all answers, or that there is none', async () => {
  let without = 0;
  await forSmallGraphs(2000, (graph) => {
    const [best] = allAnswers(graph);
    const answer = chooseByBranching(graph);
    expectValid(graph, answer);
    if (best === undefined) {
      without++;
      expect(answer.kind).toBe('none');
    } else expect(answer).toMatchObject({ isOptimal: true, cost: best.cost, bound: best.cost });
  });
  expect(without).toBeGreaterThan(100);
});

test('the search is never below the best, and its bound never above', async () => {
  let optimal = 0;
  let found = 0;
  await forSmallGraphs(1000, (graph) => {
    const [best] = allAnswers(graph);
    const answer = choose(graph);
    expectValid(graph, answer);
    if (best === undefined || answer.kind === 'none') return;
    found++;
    if (answer.cost === best.cost) optimal++;
    expect(answer.cost).toBeGreaterThanOrEqual(best.cost);
    expect(answer.bound).toBeLessThanOrEqual(best.cost);
  });
  expect(optimal / found).toBeGreaterThan(0.99);
});

test('the integer program agrees, cycles included', async () => {
  const options = { limit: 1e6, isOver: () => false };
  await forSmallGraphs(60, async (graph) => {
    const [best] = allAnswers(graph);
    const { better, bound } = await solveProgram(graph, programOf(graph), options);
    if (best === undefined) expect(better).toBeUndefined();
    else {
      const judged = better && judgeSelection(graph, better);
      expect(judged).toMatchObject({ kind: 'valid', cost: best.cost });
      expect(bound).toBeCloseTo(best.cost, 6);
    }
  });
});

test('ranked answers are all answers, in order', async () => {
  await forSmallGraphs(150, (graph) => {
    const all = allAnswers(graph).slice(0, 12);
    const ranked = rankedAnswers(graph);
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

test('balanced answers leave the least to the busiest part', async () => {
  await forSmallGraphs(60, async (graph, seed) => {
    const prng = Prng.fromSeed(seed);
    const loads = [0, 1].map(() => graph.costs.map(() => prng.below(6)));
    const busiestOf = (selection: Int32Array): number =>
      Math.max(...loads.map((load) => selection.reduce((sum, node) => sum + (load[node] ?? 0), 0)));
    const all = allAnswers(graph).map(({ selection }) => busiestOf(selection));
    const answer = await chooseBalanced(graph, loads);
    if (all.length === 0) expect(answer.kind).toBe('none');
    else expect(answer).toMatchObject({ busiest: Math.min(...all), isOptimal: true });
  });
});
