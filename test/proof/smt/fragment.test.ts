/** Tests the classification of obligations into decidable fragments. */

import { expect, test } from 'vitest';
import {
  add,
  and,
  apply,
  atMost,
  equal,
  exists,
  forall,
  implies,
  integer,
  not,
  truth,
  tuple,
  variable,
} from '../../../src/proof/smt/build.ts';
import type { Formula } from '../../../src/proof/smt/formula.ts';
import { fragmentOf } from '../../../src/proof/smt/fragment.ts';
import {
  boolSort,
  functionSymbol,
  intSort,
  namedSort,
  tupleSort,
} from '../../../src/proof/smt/sort.ts';

const A = namedSort('A');
const B = namedSort('B');
const a = variable('a', A);
const b = variable('b', B);
const n = variable('n', intSort);
const f = functionSymbol('f', [A], B);
const g = functionSymbol('g', [B], A);
const size = functionSymbol('size', [A], intSort);
const related = functionSymbol('related', [A, B], boolSort);

const classify = (...formulas: readonly Formula[]): string => {
  const [goal = truth, ...hypotheses] = formulas;
  const fragment = fragmentOf(hypotheses, goal);
  return fragment.kind === 'ok' ? fragment.value : fragment.error;
};

test('every quantifier-free formula is accepted', () => {
  expect(classify(equal(apply(g, [apply(f, [a])]), a), atMost(add([n, integer(1)]), n))).toBe(
    'quantifier-free',
  );
});

test('a universal goal becomes existential when it is negated', () => {
  expect(classify(forall([a], exists([b], apply(related, [a, b]))))).toBe(
    'effectively-propositional',
  );
  expect(classify(truth, forall([a], apply(related, [a, b])))).toBe('effectively-propositional');
});

test('quantifier alternation is accepted if the sort graph is acyclic', () => {
  const everyAHasB = forall([a], exists([b], apply(related, [a, b])));
  const everyBHasA = forall([b], exists([a], apply(related, [a, b])));
  expect(classify(truth, everyAHasB)).toBe('effectively-propositional');
  expect(classify(truth, everyAHasB, everyBHasA)).toBe(
    'instantiating A, then B, then A need not end',
  );
  expect(classify(not(everyAHasB), everyBHasA)).toBe(
    'instantiating B, then A, then B need not end',
  );
  expect(classify(everyAHasB, everyBHasA)).toBe('effectively-propositional');
});

test('a function adds an edge only where it is applied to a quantified variable', () => {
  expect(classify(truth, forall([a], equal(apply(f, [a]), b)))).toBe('effectively-propositional');
  expect(classify(truth, forall([a], equal(apply(g, [apply(f, [a])]), a)))).toBe(
    'instantiating B, then A, then B need not end',
  );
  expect(classify(equal(apply(g, [b]), a), forall([a], equal(apply(f, [a]), b)))).toBe(
    'effectively-propositional',
  );
  expect(classify(truth, forall([a], atMost(apply(size, [a]), n)))).toBe(
    'effectively-propositional',
  );
});

test('a Skolem function can be part of a cycle', () => {
  const loop = forall([a], exists([b], equal(apply(g, [b]), a)));
  expect(classify(truth, loop)).toBe('instantiating A, then B, then A need not end');
});

test('quantifiers over integers or datatypes are rejected', () => {
  const pair = tupleSort([A, A]);
  expect(classify(truth, forall([n], atMost(n, integer(3))))).toBe(
    'n ranges over all values of int',
  );
  const t = variable('t', pair);
  expect(classify(exists([t], equal(t, tuple(pair, [a, a]))))).toMatch(/^t ranges over all values/);
});

test('inside an equivalence both polarities count', () => {
  const p = variable('p', boolSort);
  const some = exists([b], apply(related, [a, b]));
  const every = forall([b], implies(equal(b, b), apply(related, [a, b])));
  expect(classify(equal(p, forall([a], some)))).toBe('effectively-propositional');
  expect(
    classify(
      equal(p, forall([a], and([some, exists([variable('c', A)], equal(variable('c', A), a))]))),
    ),
  ).toBe('instantiating A, then A need not end');
  expect(classify(equal(p, every))).toBe('effectively-propositional');
});
