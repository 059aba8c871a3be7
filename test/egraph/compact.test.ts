/** Tests that `compact` saves memory without changing the e-graph. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { explain } from '../../src/egraph/explain/explain.ts';
import { extractTree, termSize } from '../../src/egraph/extract/extract-tree.ts';
import type { NodeId } from '../../src/egraph/ids.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { checkInvariants } from './support/invariants.ts';
import { mathGraph, mathRules } from './support/math-language.ts';
import { build, commands } from './support/random-graph.ts';

const equalities = (egraph: EGraph<number>, ids: readonly NodeId[]): readonly number[] =>
  ids.map((id) => ids.findIndex((other) => egraph.same(id, other)));

test('additions and unions give the same e-graph with and without `compact`', () => {
  fc.assert(
    fc.property(commands, commands, fc.boolean(), (script, later, usesScope) => {
      const [whole, compact] = [new EGraph<number>(), new EGraph<number>()];
      const ids = [whole, compact].map((egraph) => [...build(egraph, script)]);
      compact.compact();
      if (usesScope) {
        compact.push();
        build(compact, later);
        compact.rebuild();
        compact.compact();
        compact.pop();
      }
      for (const [at, egraph] of [whole, compact].entries()) {
        ids[at]?.push(...build(egraph, later));
        egraph.rebuild();
      }
      expect(equalities(compact, ids[1] ?? [])).toEqual(equalities(whole, ids[0] ?? []));
      expect([compact.nodeCount, compact.classCount]).toEqual([whole.nodeCount, whole.classCount]);
      compact.compact();
      expect(checkInvariants(compact)).toEqual([]);
    }),
    { seed: 20261221, numRuns: 200 },
  );
});

test('the compacted math e-graph takes under 100 bytes per e-node and reads the same', () => {
  const egraph = mathGraph(true);
  saturate(egraph, mathRules, { nodesMax: 10_000 });
  const observed = (): unknown => {
    const root = egraph.classes()[0] ?? expect.fail('there are terms');
    const nodes = egraph.nodesOf(root);
    return [
      egraph.classes().map((id) => egraph.nodesOf(id)),
      nodes.map((node) => explain(egraph, nodes[0] ?? node, node)),
      extractTree(egraph, termSize).termOf(root),
    ];
  };
  const before = observed();
  expect(egraph.liveBytes / egraph.nodeCount).toBeGreaterThan(100);
  egraph.compact();
  expect(observed()).toEqual(before);
  expect(egraph.liveBytes / egraph.nodeCount).toBeLessThan(100);
});

test('`compact` requires a rebuilt e-graph', () => {
  const egraph = new EGraph<number>();
  const [x, y] = [egraph.add('x'), egraph.add('y')];
  for (const id of [x, y]) egraph.add('f', [id]);
  egraph.union(x, y);
  expect(() => egraph.compact()).toThrow('rebuilt');
});
