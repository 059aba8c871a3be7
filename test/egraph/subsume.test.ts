/** Tests `EGraph.subsume`. */

import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { extractTree } from '../../src/egraph/extract/extract-tree.ts';
import { matchesOf } from '../../src/egraph/match/query.ts';
import { printTerm } from '../../src/egraph/term.ts';
import { checkInvariants, parentsOf } from './support/invariants.ts';
import { pattern } from './support/read.ts';

function countOf(egraph: EGraph<number>, text: string): number {
  return matchesOf(egraph, pattern(text)).length;
}

test('a subsumed e-node is neither matched nor extracted, but stays in the hashcons', () => {
  const egraph = new EGraph<number>();
  const x = egraph.add('x');
  const sum = egraph.add('+', [x, x]);
  const double = egraph.add('double', [x]);
  egraph.union(sum, double);
  egraph.rebuild();
  expect(countOf(egraph, '(+ ?a ?b)')).toBe(1);
  egraph.subsume(sum);
  expect(countOf(egraph, '(+ ?a ?b)')).toBe(0);
  expect(egraph.nodesOf(sum)).toEqual([double]);
  expect(parentsOf(egraph, x)).toEqual([double]);
  expect(egraph.nodeCount).toBe(2);
  const best = extractTree(egraph, ({ op }, costs) =>
    costs.reduce((total, cost) => total + cost, op === '+' ? 1 : 9),
  );
  expect(printTerm(best.termOf(sum))).toBe('(double x)');
  expect(egraph.same(egraph.add('+', [x, x]), double)).toBe(true);
  expect(checkInvariants(egraph)).toEqual([]);
});

test('an e-node that becomes congruent to a subsumed one is subsumed', () => {
  const egraph = new EGraph<number>();
  const [x, y] = [egraph.add('x'), egraph.add('y')];
  const older = egraph.add('f', [x]);
  const newer = egraph.add('f', [y]);
  egraph.union(newer, egraph.add('z'));
  egraph.subsume(newer);
  egraph.union(x, y);
  egraph.rebuild();
  expect(countOf(egraph, '(f ?a)')).toBe(0);
  expect(egraph.same(older, egraph.add('z'))).toBe(true);
  expect(checkInvariants(egraph)).toEqual([]);
});
