/** Tests `EGraph.subsume` and `EGraph.remove`. */

import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { extractTree } from '../../src/egraph/extract/extract-tree.ts';
import { atom } from '../../src/egraph/match/pattern.ts';
import { matchesOf } from '../../src/egraph/match/query.ts';
import { Saturation } from '../../src/egraph/saturate.ts';
import { printTerm } from '../../src/egraph/term.ts';
import { checkInvariants } from './support/invariants.ts';
import { pattern, rule } from './support/read.ts';

function countOf(egraph: EGraph<number>, text: string): number {
  return matchesOf(egraph, [atom('root', pattern(text))]).length;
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
  expect(egraph.parentsOf(x)).toEqual([double]);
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

test('a removed e-node starts a new e-class when it is added again', () => {
  const egraph = new EGraph<number>();
  const x = egraph.add('x');
  const one = egraph.add('f', [x]);
  const list = egraph.add('f', [x, x, x]);
  egraph.union(one, list);
  egraph.rebuild();
  expect(egraph.remove(one)).toBe(true);
  expect(egraph.lookup('f', [x])).toBeUndefined();
  expect(egraph.remove(list)).toBe(false);
  expect(checkInvariants(egraph)).toEqual([]);
  const again = egraph.add('f', [x]);
  expect(egraph.same(again, list)).toBe(false);
  egraph.union(again, list);
  egraph.rebuild();
  expect(egraph.remove(list)).toBe(true);
  expect(egraph.lookup('f', [x, x, x])).toBeUndefined();
  expect(checkInvariants(egraph)).toEqual([]);
});

test('a rule recreates an e-node that was removed', () => {
  const egraph = new EGraph<number>();
  const x = egraph.add('x');
  egraph.add('f', [x]);
  const saturation = new Saturation(egraph, [rule('name', '(f ?a) => (g ?a)')]);
  expect([saturation.step(), saturation.step()?.kind]).toEqual([undefined, 'saturated']);
  const created = egraph.lookup('g', [x]);
  expect(created !== undefined && egraph.remove(created)).toBe(true);
  saturation.step();
  expect(saturation.iterations.map(({ found, applied }) => [found.size, applied.size])).toEqual([
    [1, 1],
    [1, 0],
    [1, 1],
  ]);
  expect(countOf(egraph, '(g ?a)')).toBe(1);
});
