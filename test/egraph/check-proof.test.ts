/** Tests that `checkProof` rejects corrupted proofs. */

import { expect, test } from 'vitest';
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { Explainer } from '../../src/egraph/explain/explain.ts';
import type { Proof, ProofStep } from '../../src/egraph/explain/proof.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { term } from '../../src/egraph/term.ts';
import { mathGraph, mathRules } from './support/math-language.ts';
import { arithmetic, proveEqual } from './support/prove.ts';
import { rule, termOf } from './support/read.ts';

const valid = proveEqual('(f (+ num[0] x))', '(f x)', arithmetic);

function tampered(change: (step: ProofStep<number>) => ProofStep<number>): Proof<number> {
  return { ...valid, steps: valid.steps.map(change) };
}

function tamperedInside(change: (step: ProofStep<number>) => ProofStep<number>): Proof<number> {
  return tampered((step) =>
    step.kind !== 'congruence'
      ? step
      : {
          ...step,
          children: step.children.map((child) => ({ ...child, steps: child.steps.map(change) })),
        },
  );
}

test.each<readonly [string, Proof<number>, string]>([
  ['no steps', { ...valid, steps: [] }, 'the steps end at (f (+ num[0] x)), not at (f x)'],
  ['another goal', { ...valid, right: term('y') }, 'the steps end at (f x), not at y'],
  ['another start', { ...valid, left: term('y') }, 'a step starts at (f (+ num[0] x)), not at y'],
  [
    'a child without proof',
    tampered((step) => (step.kind === 'congruence' ? { ...step, children: [] } : step)),
    "(f (+ num[0] x)) and (f x) aren't congruent",
  ],
  [
    'another operator',
    tampered((step) => ({ ...step, after: { ...step.after, op: 'g' } })),
    "(f (+ num[0] x)) and (g x) aren't congruent",
  ],
  [
    'a rule that does not exist',
    tamperedInside((step) => (step.kind === 'rule' ? { ...step, rule: 'magic' } : step)),
    'there is no rule `magic`',
  ],
  [
    'another rule',
    tamperedInside((step) => (step.kind === 'rule' ? { ...step, rule: 'double' } : step)),
    "(+ num[0] x) isn't (+ ?a ?a) of `double` under its substitution",
  ],
  [
    'the wrong direction',
    tamperedInside((step) =>
      step.kind === 'rule' && step.rule === 'zero' ? { ...step, direction: 'backward' } : step,
    ),
    "x isn't (+ ?a num[0]) of `zero` under its substitution",
  ],
  [
    'an empty substitution',
    tamperedInside((step) => (step.kind === 'rule' ? { ...step, substitution: new Map() } : step)),
    "(+ num[0] x) isn't (+ ?a ?b) of `commute` under its substitution",
  ],
  [
    'a made-up axiom',
    tamperedInside((step) => ({
      kind: 'given',
      label: 'trust me',
      direction: 'forward',
      before: step.before,
      after: step.after,
    })),
    '`trust me` is not an axiom: (+ num[0] x) = (+ x num[0])',
  ],
])('a proof with %s is rejected', (_, proof, message) => {
  expect(checkProof(proof, arithmetic)).toEqual({ kind: 'err', error: { message } });
});

test('a proof that refers to itself is rejected', () => {
  // a = (f a) = (f b) = b, where the middle step rests on a = b.
  const wrap = (text: string, direction: 'forward' | 'backward'): ProofStep<number> => {
    const plain = termOf(text);
    const wrapped = termOf(`(f ${text})`);
    const substitution = new Map([['x', { kind: 'term', term: plain } as const]]);
    const [before, after] = direction === 'forward' ? [plain, wrapped] : [wrapped, plain];
    return { kind: 'rule', rule: 'wrap', direction, before, after, substitution };
  };
  const steps: ProofStep<number>[] = [];
  const circular = { left: termOf('a'), right: termOf('b'), steps };
  steps.push(
    wrap('a', 'forward'),
    { kind: 'congruence', before: termOf('(f a)'), after: termOf('(f b)'), children: [circular] },
    wrap('b', 'backward'),
  );
  expect(checkProof(circular, [rule('wrap', '?x => (f ?x)')])).toEqual({
    kind: 'err',
    error: { message: 'the proof refers to itself' },
  });
});

test('omitting, repeating, reversing or swapping any step invalidates a proof', () => {
  const egraph = mathGraph(true);
  saturate(egraph, mathRules, { scheduler: simpleScheduler(), iterationsMax: 5 });
  const explainer = new Explainer(egraph);
  let rejected = 0;
  for (const id of egraph.classes()) {
    const [first, ...others] = egraph.nodesOf(id);
    const last = others.at(-1);
    if (first === undefined || last === undefined) continue;
    const proof = explainer.explain(first, last);
    if (proof === undefined) throw new Error('e-nodes of one class are equal');
    for (const changed of mutations(proof.steps)) {
      expect(checkProof({ ...proof, steps: changed }, mathRules).kind).toBe('err');
      rejected++;
    }
  }
  expect(rejected).toBeGreaterThan(500);
});

function mutations(steps: readonly ProofStep<number>[]): readonly (readonly ProofStep<number>[])[] {
  return steps.flatMap((step, at) => {
    const reversed: ProofStep<number> = { ...step, before: step.after, after: step.before };
    const replaced = [[], [step, step], [reversed]].map((part) => steps.toSpliced(at, 1, ...part));
    const next = steps[at + 1];
    const swapped = next === undefined ? [] : [steps.toSpliced(at, 2, next, step)];
    return [...replaced, ...swapped];
  });
}
