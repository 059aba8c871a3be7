/** Tests `inAnyOrder`: e-matching modulo commutativity. */

import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { collectionCheck } from '../../src/egraph/explain/check-collection.ts';
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { explainTerms } from '../../src/egraph/explain/explain.ts';
import { type Rule, rewrite } from '../../src/egraph/rule.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { inAnyOrder } from '../../src/egraph/theories/any-order.ts';
import { collectionRule } from '../../src/egraph/theories/collection.ts';
import { pattern, rule, termOf } from './support/read.ts';

const laws: readonly Rule<number>[] = [
  ...inAnyOrder(rule('cancel', '(+ ?x (neg ?x) ?others...) => (+ ?others...)'), ['+']),
  ...inAnyOrder(
    rule('factor', '(+ (* ?a ?b) (* ?a ?c) ?others...) => (+ (* ?a (+ ?b ?c)) ?others...)'),
    ['+', '*'],
  ),
  collectionRule('+', 'multiset'),
  collectionRule('*', 'multiset'),
];

const own = new Map(
  ['+', '*'].map((op) => [`multiset ${op}`, collectionCheck<number>(op, 'multiset')] as const),
);

test.each<readonly [string, string, boolean]>([
  ['(+ x (+ y (neg x)))', 'y', true],
  ['(+ (neg y) (+ x y) (neg x))', '(+)', true],
  ['(+ (* y x) (+ z (* x w)))', '(+ (* (+ w y) x) z)', true],
  ['(+ (* y x) (+ z (* v w)))', '(+ (* (+ w y) x) z)', false],
])('%s = %s is %s modulo the order of children', (left, right, isEqual) => {
  const egraph = new EGraph<number>();
  const [from, to] = [termOf(left), termOf(right)];
  for (const term of [from, to]) egraph.addTerm(term);
  expect(saturate(egraph, laws).stop).toEqual({ kind: 'saturated' });
  const proof = explainTerms(egraph, from, to);
  expect(proof !== undefined).toBe(isEqual);
  if (proof !== undefined) expect(checkProof(proof, laws, { custom: own }).kind).toBe('ok');
});

test('conditions and appliers see the original rest variable', () => {
  const egraph = new EGraph<number>();
  egraph.addTerm(termOf('(all a b c d)'));
  const rests: string[] = [];
  const pick = rewrite<number>(
    'pick',
    pattern('(all ?x b ?others...)'),
    (graph, found) => graph.add('rest', found.rest('others')),
    {
      when: (graph, found) => {
        const names = found.rest('others').flatMap((id) => graph.nodesOf(id));
        rests.push(names.map((id) => graph.node(id).op).join(''));
        return found.has('others') && rests.length > 1;
      },
    },
  );
  saturate(egraph, inAnyOrder(pick, ['all']), { iterationsMax: 1 });
  expect(rests.toSorted()).toEqual(['ac', 'ad', 'cd']);
  expect(egraph.nodesWith('rest')).toHaveLength(2);
});

test('an operator that is not listed keeps the order of its children', () => {
  const ordered = rule('take', '(list ?x (pair ?x ?y) ?others...) => (list ?y ?others...)');
  expect(inAnyOrder(ordered, ['set'])).toMatchObject([{ name: 'take', left: ordered.left }]);
  expect(inAnyOrder(ordered, ['pair'])).toHaveLength(2);
  expect(inAnyOrder(ordered, ['pair', 'list'])).toHaveLength(4);
  expect(() => inAnyOrder(rule('two', '(f ?x... ?y...) => (f)'), ['f'])).toThrow('one rest');
});
