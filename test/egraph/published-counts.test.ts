/**
 * Compares e-graph sizes with those published for egg and egglog. With unconditional rules and the
 * phases "search all, apply all, rebuild", the e-graph after k iterations is unique up to ids, so
 * every correct engine has the same counts.
 */

import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { backoffScheduler, simpleScheduler } from '../../src/egraph/scheduler.ts';
import { soak } from '../support/tiers.ts';
import { integerGraph, integerRules, integerTerms } from './support/integer-language.ts';
import { mathGraph, mathRules, sumGraph, sumRules } from './support/math-language.ts';
import { rule } from './support/read.ts';

test.each(['all', 'new'] as const)(
  'the math microbenchmark has the published counts after each iteration, matching %s',
  (matching) => {
    const egraph = mathGraph();
    expect([egraph.nodeCount, egraph.classCount]).toEqual([35, 35]);
    const { iterations } = saturate(egraph, mathRules, {
      matching,
      scheduler: simpleScheduler(),
      iterationsMax: 9,
      nodesMax: 1_000_000,
    });
    expect(iterations.map((each) => [each.nodeCount, each.classCount])).toEqual([
      [69, 50],
      [118, 71],
      [208, 116],
      [389, 197],
      [784, 361],
      [1576, 666],
      [3160, 1347],
      [8113, 3576],
      [28303, 12445],
    ]);
  },
);

test('it also has the published counts under back-off, including the fast-forward after iteration 13', () => {
  const egraph = mathGraph();
  const { iterations } = saturate(egraph, mathRules, {
    scheduler: backoffScheduler({ matchesMax: 1000, banLength: 5 }),
    iterationsMax: 20,
    nodesMax: 1_000_000,
  });
  const counts = (iteration: number): readonly unknown[] => {
    const found = iterations[iteration - 1];
    return [found?.nodeCount, found?.classCount];
  };
  expect([10, 12, 13, 14, 16, 20].map(counts)).toEqual([
    [13106, 7190],
    [13666, 7559],
    [13958, 7757],
    [13958, 7757],
    [22690, 12457],
    [24329, 13470],
  ]);
});

test.each([
  [7, 'all'],
  [8, 'all'],
  [7, 'new'],
  [8, 'new'],
  [9, 'new'],
] as const)('a sum of %i leaves saturates to the closed form, matching %s', (leaves, matching) => {
  const egraph = sumGraph(leaves);
  const { stop } = saturate(egraph, sumRules, {
    matching,
    scheduler: simpleScheduler(),
    nodesMax: 1_000_000,
  });
  expect(stop).toEqual({ kind: 'saturated' });
  expect(egraph.classCount).toBe(2 ** leaves - 1);
  expect(egraph.nodeCount).toBe(3 ** leaves - 2 ** (leaves + 1) + 1 + leaves);
});

test('a cyclic join of four relations has the published number of rows', soak, () => {
  const egraph = new EGraph<number>({ explanations: false });
  const numbers = Array.from({ length: 1001 }, (_, value) => egraph.add('number', [], value));
  const zero = egraph.add('number', [], 0);
  // Every row refers to zero, so a join order that goes through zero is 1,000 times slower.
  for (const number of numbers) {
    for (const op of ['r', 't']) egraph.add(op, [number, zero]);
    for (const op of ['s', 'u']) egraph.add(op, [zero, number]);
  }
  const ring = '?r = (r ?x ?y), ?s = (s ?y ?z), ?t = (t ?z ?w), ?u = (u ?w ?x)';
  saturate(egraph, [rule('ring', `${ring} => ?r = (result ?x ?z ?y ?w)`)], {
    scheduler: simpleScheduler(),
    iterationsMax: 1,
    nodesMax: 2_000_000,
  });
  expect(egraph.nodesWith('result').length).toBe(1_002_001);
});

test.each(['all', 'new'] as const)(
  'relations about integer terms have the published numbers of rows, matching %s',
  (matching) => {
    const egraph = integerGraph();
    const scheduler = simpleScheduler();
    saturate(egraph, integerRules, { matching, scheduler, iterationsMax: 4 });
    const rows = {
      ...{ '+': 331, num: 6, d: 0, '/': 1, i: 0, '<<': 2, known: 36, mod: 0, '*': 190, not: 2 },
      ...{ pow: 1, '>>': 0, '-': 1, var: 3, evaluates: 6, nonzero: 15 },
    };
    const found = Object.keys(rows).map((op) => [op, egraph.nodesWith(op).length]);
    expect(Object.fromEntries(found)).toEqual(rows);
    const [first, second] = integerTerms.map((term) => egraph.addTerm(term));
    expect(first !== undefined && second !== undefined && egraph.same(first, second)).toBe(true);
  },
);

test('neither explanations nor the order of rules change the counts', () => {
  const options = { iterationsMax: 8, nodesMax: 1_000_000 };
  const explained = mathGraph(true);
  saturate(explained, mathRules, { ...options, scheduler: simpleScheduler() });
  const reversed = mathGraph();
  saturate(reversed, mathRules.toReversed(), { ...options, scheduler: simpleScheduler() });
  expect([explained.nodeCount, explained.classCount]).toEqual([8113, 3576]);
  expect([reversed.nodeCount, reversed.classCount]).toEqual([8113, 3576]);
});
