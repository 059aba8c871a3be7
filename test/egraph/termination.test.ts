/** Tests the weak-acyclicity check on examples and against actual saturation. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { terminationOf } from '../../src/egraph/theories/termination.ts';
import { build, commands } from './support/random-graph.ts';
import { rule } from './support/read.ts';
import { someRules } from './support/rule-pool.ts';

test.each([
  ['swaps children', ['(+ ?a ?b) => (+ ?b ?a)'], []],
  ['moves to another operator', ['(f ?x) => (g (h ?x))', '(g ?x) => ?x'], []],
  ['adds a ground term', ['?x => (+ ?x 0)'], []],
  ['reassociates sums', ['(+ ?a (+ ?b ?c)) => (+ (+ ?a ?b) ?c)'], ['rule 0']],
  [
    'feeds another rule without a special cycle',
    ['(f ?x) => (g (h ?x))', '(h ?x) => (g (f ?x))'],
    [],
  ],
  [
    'forms a special cycle with another rule',
    ['(f ?x) => (g (h ?x))', '(g ?x) => (k (f ?x))'],
    ['rule 0'],
  ],
  ['nests lists', ['(f ?xs...) => (f (f ?xs...))'], ['rule 0']],
  ['joins', ['?a = (f ?x), ?b = (g ?x) => ?b = (f (h ?a))'], []],
] as const)('a rule that %s is classified correctly', (_, texts, rules) => {
  const found = terminationOf(texts.map((text, index) => rule(`rule ${index}`, text)));
  expect(found).toEqual(rules.length === 0 ? { kind: 'terminates' } : { kind: 'unknown', rules });
});

test('weakly acyclic rules saturate on random e-graphs', () => {
  let terminating = 0;
  fc.assert(
    fc.property(commands, someRules, (script, rules) => {
      if (terminationOf(rules).kind !== 'terminates') return;
      terminating++;
      const egraph = new EGraph<number>();
      build(egraph, script.slice(0, 12));
      const limits = { iterationsMax: 1000, nodesMax: 20_000, matchesMax: 1_000_000 };
      const { stop } = saturate(egraph, rules, {
        ...limits,
        scheduler: simpleScheduler(),
        matching: 'new',
      });
      expect(stop).toEqual({ kind: 'saturated' });
    }),
    { seed: 20261218, numRuns: 200 },
  );
  expect(terminating).toBeGreaterThan(20);
});
