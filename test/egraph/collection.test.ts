/** Tests `collectionRule` against a brute-force closure and on examples. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { collectionCheck } from '../../src/egraph/explain/check-collection.ts';
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { explain } from '../../src/egraph/explain/explain.ts';
import type { NodeId } from '../../src/egraph/ids.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { type CollectionKind, collectionRule } from '../../src/egraph/theories/collection.ts';
import { checkInvariants } from './support/invariants.ts';
import { sumGraph } from './support/math-language.ts';
import { naiveSums, type SumNode, type SumScript } from './support/naive-collections.ts';
import { termOf } from './support/read.ts';

const multiset = collectionRule<number>('+', 'multiset');

/** Random e-graphs of sums. A child is an index modulo the number of earlier nodes. */
const scripts: fc.Arbitrary<SumScript> = fc
  .record({
    nodes: fc.array(
      fc.record({
        kind: fc.constantFrom('leaf', 'leaf', 'sum', 'sum', 'sum', 'function'),
        children: fc.array(fc.nat({ max: 20 }), { maxLength: 3 }),
      }),
      { minLength: 3, maxLength: 7, size: 'max' },
    ),
    unions: fc.array(fc.tuple(fc.nat({ max: 20 }), fc.nat({ max: 20 })), { maxLength: 3 }),
  })
  .map(({ nodes, unions }) => ({
    nodes: nodes.map(({ kind, children }, index): SumNode => {
      const below = index === 0 ? [] : children.map((child) => child % index);
      const [child] = below;
      if (kind === 'sum') return { kind, children: below };
      return kind === 'function' && child !== undefined ? { kind, child } : { kind: 'leaf' };
    }),
    unions: unions.map(([left, right]) => [left % nodes.length, right % nodes.length] as const),
  }));

function build(egraph: EGraph<number>, { nodes, unions }: SumScript): readonly NodeId[] {
  const ids: NodeId[] = [];
  const at = (index: number): NodeId => ids[index] ?? egraph.add('none');
  for (const [index, node] of nodes.entries()) {
    if (node.kind === 'leaf') ids.push(egraph.add(`x${index}`));
    else if (node.kind === 'sum') ids.push(egraph.add('+', node.children.map(at)));
    else ids.push(egraph.add('f', [at(node.child)]));
  }
  for (const [left, right] of unions) egraph.union(at(left), at(right), 'axiom');
  return ids;
}

/** One key per visible sum, made of its e-class and its sorted children. */
function sumsOf(egraph: EGraph<number>, kind: CollectionKind): readonly string[] {
  return egraph.nodesWith('+').map((node) => {
    const children = egraph.childrenOf(node).toSorted((left, right) => left - right);
    return [egraph.find(node), ...(kind === 'set' ? new Set(children) : children)].join();
  });
}

/**
 * Proves two e-nodes equal. Returns the number of steps that are rejected without their premises.
 */
function prove(egraph: EGraph<number>, kind: CollectionKind, left: NodeId, right: NodeId): number {
  const rule = collectionRule<number>('+', kind);
  const check = collectionCheck<number>('+', kind);
  const proof = explain(egraph, left, right);
  const checks = { custom: new Map([[rule.name, check]]), given: () => true };
  expect(proof && checkProof(proof, [rule], checks)).toMatchObject({ kind: 'ok' });
  return (proof?.steps ?? []).filter(
    (step) => step.kind === 'rule' && step.premises.length > 0 && !check({ ...step, premises: [] }),
  ).length;
}

test.each<readonly [CollectionKind, number]>([
  ['set', 7],
  ['multiset', 5],
])(
  'the %s rule finds the same equalities as brute force, each with a valid proof',
  (kind, sizeMax) => {
    let found = 0;
    let rejected = 0;
    fc.assert(
      fc.property(scripts, (script) => {
        const plain = new EGraph<number>();
        build(plain, script);
        plain.rebuild();
        const egraph = new EGraph<number>();
        const ids = build(egraph, script);
        const { stop } = saturate(egraph, [collectionRule('+', kind)]);
        expect(stop).toEqual({ kind: 'saturated' });
        expect(checkInvariants(egraph)).toEqual([]);
        expect(new Set(sumsOf(egraph, kind)).size).toBe(egraph.nodesWith('+').length);
        const naive = naiveSums(script, kind === 'set', sizeMax);
        const pairs = ids.flatMap((right, other) =>
          ids
            .slice(0, other)
            .map((left, one) => ({ left, right, expected: naive[one] === naive[other] })),
        );
        const equal = pairs.filter(({ left, right }) => egraph.same(left, right));
        expect(equal).toEqual(expect.arrayContaining(pairs.filter(({ expected }) => expected)));
        if (kind === 'set') expect(equal.every(({ expected }) => expected)).toBe(true);
        for (const { left, right } of equal) rejected += prove(egraph, kind, left, right);
        found += equal.filter(({ left, right }) => !plain.same(left, right)).length;
      }),
      { seed: 20261219, numRuns: 200 },
    );
    expect(found).toBeGreaterThan(100);
    expect(rejected).toBeGreaterThan(100);
  },
);

test('exactly one permutation of an e-node stays visible, also after unions', () => {
  const egraph = new EGraph<number>();
  const [a, b, c] = [egraph.add('a'), egraph.add('b'), egraph.add('c')];
  const visible = (): number => egraph.nodesWith('+').length;
  for (const children of [
    [c, a],
    [a, c],
    [b, c],
    [c, b],
    [a, c, c],
    [c, a, c],
  ]) {
    egraph.add('+', children);
  }
  saturate(egraph, [multiset]);
  expect(visible()).toBe(3);
  egraph.union(a, b);
  egraph.rebuild();
  expect(visible()).toBeGreaterThan(1);
  saturate(egraph, [multiset]);
  expect(visible()).toBe(2);
  const [first] = egraph.nodesWith('+');
  if (first !== undefined) egraph.subsume(first);
  saturate(egraph, [multiset]);
  expect(visible()).toBe(1);
  expect(egraph.same(egraph.add('+', [c, b]), egraph.add('+', [a, c]))).toBe(true);
});

test('the number of e-nodes is linear in the length of a sum', () => {
  const egraph = sumGraph(12);
  const { stop } = saturate(egraph, [multiset]);
  expect(stop).toEqual({ kind: 'saturated' });
  expect([egraph.classCount, egraph.nodeCount]).toEqual([23, 33]);
  const other = egraph.addTerm(
    termOf('(+ (+ (+ x7 x3) (+ x11 x0)) (+ x5 (+ x1 x9)) (+ x2 x4 x6 x8 x10))'),
  );
  saturate(egraph, [multiset]);
  expect(
    egraph.same(other, egraph.addTerm(termOf('(+ x0 x1 x2 x3 x4 x5 x6 x7 x8 x9 x10 x11)'))),
  ).toBe(true);
});

test.each<readonly [string, string, boolean]>([
  ['(+ a b d)', '(+ c d)', true],
  ['(+ d (f (+ b a)))', '(+ (f c) d)', true],
  ['(+ a a b)', '(+ a c)', true],
  ['(+ a a b)', '(+ b c)', false],
])('given a + b = c, %s = %s is %s', (left, right, isEqual) => {
  const egraph = new EGraph<number>();
  egraph.union(egraph.addTerm(termOf('(+ a b)')), egraph.add('c'));
  const ids = [left, right].map((text) => egraph.addTerm(termOf(text)));
  saturate(egraph, [multiset]);
  expect(new Set(ids.map((id) => egraph.find(id))).size).toBe(isEqual ? 1 : 2);
});
