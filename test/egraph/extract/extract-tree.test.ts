/** Tests tree extraction. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph, type ENode } from '../../../src/egraph/egraph.ts';
import { extractTree, termSize } from '../../../src/egraph/extract/extract-tree.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import { saturate } from '../../../src/egraph/saturate.ts';
import { printTerm, type Term } from '../../../src/egraph/term.ts';
import { build, commands } from '../support/random-graph.ts';
import { rule, termOf } from '../support/read.ts';

test('extraction finds the cheapest term that the rules derive', () => {
  const egraph = new EGraph<number>();
  const root = egraph.addTerm(termOf('(/ (* a num[2]) num[2])'));
  saturate(egraph, [
    rule('associate', '(/ (* ?a ?b) ?c) => (* ?a (/ ?b ?c))'),
    rule('cancel', '(/ ?a ?a) => num[1]'),
    rule('one', '(* ?a num[1]) => ?a'),
  ]);
  const best = extractTree(egraph);
  expect(printTerm(best.termOf(root))).toBe('a');
  expect(best.costOf(root)).toBe(1);
});

test('the extracted term depends on the cost function', () => {
  const egraph = new EGraph<number>();
  const root = egraph.addTerm(termOf('(* x num[2])'));
  saturate(egraph, [rule('shift', '(* ?x num[2]) => (<< ?x num[1])')]);
  const penalizing =
    (op: string) =>
    (node: ENode<number>, costs: readonly number[]): number =>
      termSize(node, costs) + (node.op === op ? 10 : 0);
  expect(printTerm(extractTree(egraph, penalizing('*')).termOf(root))).toBe('(<< x num[1])');
  expect(printTerm(extractTree(egraph, penalizing('<<')).termOf(root))).toBe('(* x num[2])');
});

test('infinity forbids an e-node, and a class without allowed e-nodes has no term', () => {
  const egraph = new EGraph<number>();
  const [x, f] = [egraph.add('x'), egraph.addTerm(termOf('(f x)'))];
  const best = extractTree(egraph, (node, costs) =>
    node.op === 'f' ? Number.POSITIVE_INFINITY : termSize(node, costs),
  );
  expect(best.costOf(f)).toBe(Number.POSITIVE_INFINITY);
  expect(best.nodeOf(f)).toBeUndefined();
  expect(best.nodeOf(x)).toBe(x);
});

test("a cost that is NaN or below a child's cost throws", () => {
  const egraph = new EGraph<number>();
  egraph.addTerm(termOf('(f x)'));
  expect(() => extractTree(egraph, () => Number.NaN)).toThrow('is a number');
  expect(() => extractTree(egraph, (node) => (node.op === 'f' ? -1 : 1))).toThrow('at least');
});

test('cycles are never chosen, even with zero costs', () => {
  const egraph = new EGraph<number>();
  const x = egraph.add('x');
  egraph.union(x, egraph.add('id', [x]));
  egraph.rebuild();
  expect(printTerm(extractTree(egraph, () => 0).termOf(x))).toBe('x');
  expect(printTerm(extractTree(egraph, (_, costs) => Math.max(0, ...costs)).termOf(x))).toBe('x');
});

test('ties are broken by the terms, not by insertion order', () => {
  const texts = ['(g b)', '(f b)', '(f a)', '(h a)'];
  const orders = [texts, texts.toReversed(), [2, 0, 3, 1].map((at) => texts[at] ?? '')];
  const found = orders.map((order) => {
    const egraph = new EGraph<number>();
    const [first, ...others] = order.map((text) => egraph.addTerm(termOf(text)));
    for (const other of others) if (first !== undefined) egraph.union(first, other);
    egraph.rebuild();
    return first === undefined ? '' : printTerm(extractTree(egraph).termOf(first));
  });
  expect(found).toEqual(['(f a)', '(f a)', '(f a)']);
});

test('extraction agrees with a naive fixpoint on random graphs', () => {
  const ownCosts: Record<string, number> = { f: 3, g: 2 };
  const cost = (node: ENode<number>, costs: readonly number[]): number =>
    costs.reduce((sum, each) => sum + each, ownCosts[node.op] ?? 1);
  const sizeOf = (term: Term<number>): number =>
    cost({ op: term.op, payload: term.payload, children: [] }, term.children.map(sizeOf));
  fc.assert(
    fc.property(commands, (script) => {
      const egraph = new EGraph<number>();
      build(egraph, script);
      const best = new Map<ClassId, number>();
      for (let changed = true; changed; ) {
        changed = false;
        for (const id of egraph.classes()) {
          for (const member of egraph.nodesOf(id)) {
            const node = egraph.node(member);
            const found = cost(
              node,
              node.children.map((child) => best.get(child) ?? Number.POSITIVE_INFINITY),
            );
            if (found >= (best.get(id) ?? Number.POSITIVE_INFINITY)) continue;
            best.set(id, found);
            changed = true;
          }
        }
      }
      const extraction = extractTree(egraph, cost);
      for (const id of egraph.classes()) {
        expect(extraction.costOf(id)).toBe(best.get(id));
        if ((best.get(id) ?? 0) < 200) expect(sizeOf(extraction.termOf(id))).toBe(best.get(id));
      }
    }),
    { seed: 20261126, numRuns: 150 },
  );
});
