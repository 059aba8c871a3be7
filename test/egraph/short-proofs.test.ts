/** Tests proof shortening, and compares proof lengths with egg's. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { Explainer, explain } from '../../src/egraph/explain/explain.ts';
import { proofLength } from '../../src/egraph/explain/proof.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { soak } from '../support/tiers.ts';
import { goalProofs, languages, provedGraph } from './support/goal-proofs.ts';
import { lambdaGoals, mathGoals } from './support/goals.ts';
import { outline } from './support/prove.ts';
import { build, commands } from './support/random-graph.ts';
import { rule, termOf, unwrap } from './support/read.ts';
import { someRules } from './support/rule-pool.ts';

const isGiven = (label: string): boolean => label === 'axiom';

test('a short proof uses a rule application that changed nothing during saturation', () => {
  const rules = [
    rule('first half', '(a ?x) => (b ?x)'),
    rule('second half', '(b ?x) => (c ?x)'),
    rule('at once', '(a ?x) => (c ?x)'),
  ];
  const egraph = new EGraph<number>();
  const [start, , end] = ['(a x)', '(b x)', '(c x)'].map((text) => egraph.addTerm(termOf(text)));
  if (start === undefined || end === undefined) throw new Error('all were added');
  saturate(egraph, rules);
  const steps = (['plain', 'short'] as const).map((length) => {
    const proof = explain(egraph, start, end, { length });
    return proof === undefined ? [] : outline(proof);
  });
  expect(steps).toEqual([
    ['first half forward: (b x)', 'second half forward: (c x)'],
    ['at once forward: (c x)'],
  ]);
});

test('under random rules, short proofs replay and are never longer than plain ones', soak, () => {
  let shorter = 0;
  fc.assert(
    fc.property(commands, someRules, (script, rules) => {
      const egraph = new EGraph<number>();
      const ids = build(egraph, script);
      saturate(egraph, rules, { iterationsMax: 3, nodesMax: 200 });
      const plain = new Explainer(egraph);
      const short = new Explainer(egraph, { length: 'short' });
      for (const left of ids.slice(0, 10)) {
        for (const right of ids) {
          const [long, proof] = [plain.explain(left, right), short.explain(left, right)];
          expect(proof !== undefined).toBe(egraph.same(left, right));
          if (long === undefined || proof === undefined) continue;
          expect(unwrap(checkProof(proof, rules, { given: isGiven })).assumed).toEqual([]);
          expect(proofLength(proof)).toBeLessThanOrEqual(proofLength(long));
          if (proofLength(proof) < proofLength(long)) shorter++;
        }
      }
    }),
    { seed: 20261221, numRuns: 150 },
  );
  expect(shorter).toBeGreaterThan(100);
});

/**
 * The proof lengths of each goal: plain, short, and short in egg 0.11 (measured by
 * `bench/egraph/proof-lengths.ts`).
 */
const lengths: Readonly<Record<string, readonly (readonly [number, number, number])[]>> = {
  'simplify a sum': [[10, 10, 10]],
  'multiply powers': [[1, 1, 1]],
  'simplify to a constant': [[5, 5, 5]],
  'simplify a root': [[50, 26, 42]],
  'multiply out': [[13, 11, 20]],
  'differentiate a variable': [[1, 1, 1]],
  'differentiate another variable': [[1, 1, 1]],
  'differentiate a line': [[18, 8, 19]],
  'differentiate a sloped line': [[10, 10, 12]],
  'differentiate a logarithm': [[1, 1, 1]],
  'differentiate a power': [[14, 14, 17]],
  'differentiate a polynomial': [[33, 31, 195]],
  'integrate one': [[1, 1, 1]],
  'integrate a cosine': [[1, 1, 1]],
  'integrate a variable': [[3, 3, 3]],
  'integrate by parts': [[12, 12, 19]],
  'integrate by parts, turned': [[13, 13, 15]],
  'integrate a logarithm': [[9, 9, 9]],
  'evaluate under a lambda': [[1, 1, 1]],
  'drop a test that decides nothing': [[1, 1, 1]],
  'evaluate lets': [[1, 1, 2]],
  'compose two': [
    [42, 37, 61],
    [45, 40, 46],
  ],
  'evaluate an if': [[2, 2, 2]],
  'compose seven': [[592, 239, 506]],
  'evaluate ifs': [[4, 2, 20]],
};

const provable = [
  ...mathGoals.map((goal) => ({ name: goal.name, language: 'math', goal }) as const),
  ...lambdaGoals.map((goal) => ({ name: goal.name, language: 'lambda', goal }) as const),
].filter(({ goal }) => goal.holds);

test.each(provable)(
  "the short proof is no longer than egg's: $name",
  ({ name, language, goal }) => {
    const egraph = provedGraph(language, goal);
    const { rules } = languages[language];
    // Like egg, trust the steps of analyses and custom appliers.
    const trusted = {
      given: () => true,
      custom: new Map(rules.map((each) => [each.name, () => true])),
    };
    const [plain = [], short = []] = (['plain', 'short'] as const).map((length) =>
      goalProofs(egraph, goal, { length }).map((proof) => {
        unwrap(checkProof(proof, rules, trusted));
        return proofLength(proof);
      }),
    );
    const known = lengths[name] ?? [];
    expect([plain, short]).toEqual([known.map(([each]) => each), known.map(([, each]) => each)]);
    for (const [, shortened, egg] of known) expect(shortened).toBeLessThanOrEqual(egg);
  },
);
