/** Tests extraction with costs that overflow. */
import { expect, test } from 'vitest';
import { EGraph, extractTree } from '../../../src/egraph/index.ts';

test.each([1022, 1023, 1100])(
  'a shared term of depth %i is extracted, although its tree cost may overflow',
  (depth) => {
    for (const hasLeaf of [false, true]) {
      const egraph = new EGraph<never>();
      let root = egraph.add('x');
      for (let level = 0; level < depth; level++) root = egraph.add('p', [root, root]);
      if (hasLeaf) egraph.union(root, egraph.add('dear'));
      egraph.rebuild();
      expect(extractTree(egraph).termOf(root).op).toBe(hasLeaf ? 'dear' : 'p');
    }
  },
);
