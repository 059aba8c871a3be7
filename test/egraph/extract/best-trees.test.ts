/**
 * Tests `bestTrees` on small grammars. test/optimizer/extract/cheapest-plan.test.ts compares it with
 * enumeration.
 */
import { expect, test } from 'vitest';
import { bestTrees } from '../../../src/egraph/index.ts';

/** The three shortest words of a grammar. Each production is a letter followed by classes. */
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

test('a rejected node occurs in no tree', () => {
  expect(words({ S: ['fAAA', 'gA'], A: ['a'] }, 'g')).toEqual(['faaa']);
});

test.each([{}, { S: [] }, { S: ['fS'] }, { S: ['fA'] }])('%j has no tree', (rules) => {
  expect(words(rules)).toEqual([]);
});
