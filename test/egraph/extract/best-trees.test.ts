/** Beside enumeration, on the spaces of plans: test/extract/choose.test.ts. */
import { expect, test } from 'vitest';
import { bestTrees } from '../../../src/egraph/index.ts';

/** Words of a grammar whose rules are a letter and then classes, the shortest first. */
function words(rules: Readonly<Record<string, readonly string[]>>, banned = ''): readonly string[] {
  const classes = Object.entries(rules).map(([id, nodes]) => ({ id, nodes }));
  return bestTrees<string, string, string>(
    { root: 'S', classes, cyclic: true },
    {
      childrenOf: (node) => [...node.slice(1)],
      treeOf: ([letter], children) => (letter === banned ? null : `${letter}${children.join('')}`),
      compare: (one, other) => one.length - other.length,
    },
    3,
  );
}

test('the best trees come in order, also through cycles, and ties count once', () => {
  expect(words({ S: ['fAAA', 'gA'], A: ['hA', 'a', 'b'] })).toEqual(['ga', 'gha', 'faaa']);
});

test('a node above the bound is in no tree', () => {
  expect(words({ S: ['fAAA', 'gA'], A: ['a'] }, 'g')).toEqual(['faaa']);
});

test.each([{}, { S: [] }, { S: ['fS'] }, { S: ['fA'] }])('%j has no tree', (rules) => {
  expect(words(rules)).toEqual([]);
});
