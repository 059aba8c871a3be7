/** Tests extraction with costs that overflow, or that are far from 1. */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { solveExact } from '../../../src/egraph/extract/dag/solve.ts';
import { EGraph, extractDag, extractOptimal, extractTree } from '../../../src/egraph/index.ts';
import { allSolutions } from './support/brute-force.ts';
import { anySmall } from './support/families.ts';

test.each([1022, 1023, 1100])(
  'a shared term of depth %i costs one per level, although its tree cost may overflow',
  async (depth) => {
    for (const hasLeaf of [false, true]) {
      const egraph = new EGraph<never>();
      let root = egraph.add('x');
      for (let level = 0; level < depth; level++) root = egraph.add('p', [root, root]);
      if (hasLeaf) egraph.union(root, egraph.add('dear'), 'axiom');
      egraph.rebuild();
      const costOf = ({ op }: { readonly op: string }): number => (op === 'dear' ? 5000 : 1);
      const best = { cost: depth + 1, bound: depth + 1, isOptimal: true };
      expect(await extractOptimal(egraph, [root], costOf)).toMatchObject(best);
      expect(extractDag(egraph, [root], costOf)).toMatchObject(best);
      expect(extractTree(egraph).termOf(root).op).toBe(hasLeaf ? 'dear' : 'p');
    }
  },
);

test.each([2 ** -40, 2 ** -27, 2 ** 60, 2 ** 1021])(
  'with a cost unit of %d, exactly the optimal solutions are called optimal',
  async (unit) => {
    for (let seed = 0; seed < 30; seed++) {
      const plain = anySmall(Prng.fromSeed(seed));
      const graph = { ...plain, costs: plain.costs.map((cost) => cost * unit) };
      const [best] = allSolutions(graph);
      const expected =
        best === undefined
          ? { kind: 'none' }
          : { cost: best.cost, isOptimal: Number.isFinite(best.cost) };
      expect(await solveExact(graph)).toMatchObject(expected);
      // A budget of one step leaves the work to the ILP solver.
      expect(await solveExact(graph, { stepsMax: 1 })).toMatchObject(expected);
    }
  },
);
