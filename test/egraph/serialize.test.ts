/** Tests the egraph-serialize JSON format. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { printSerialized, readSerialized, serialize } from '../../src/egraph/serialize.ts';
import { build, commands } from './support/random-graph.ts';
import { termOf, unwrap } from './support/read.ts';

test('an e-graph is written in the format of egraph-serialize', () => {
  const egraph = new EGraph<number>();
  const root = egraph.addTerm(termOf('(+ x num[2])'));
  egraph.union(root, egraph.add('y'));
  egraph.rebuild();
  const text = printSerialized(
    serialize(egraph, {
      roots: [root],
      typeOf: (id) => (egraph.same(id, root) ? 'Sum' : undefined),
    }),
  );
  expect(JSON.parse(text)).toEqual({
    nodes: {
      '0.0': { op: 'x', children: [], eclass: '0', cost: 1 },
      '1.0': { op: 'num[2]', children: [], eclass: '1', cost: 1 },
      '2.0': { op: '+', children: ['0.0', '1.0'], eclass: '2', cost: 1 },
      '2.1': { op: 'y', children: [], eclass: '2', cost: 1 },
    },
    root_eclasses: ['2'],
    class_data: { '2': { type: 'Sum' } },
  });
});

test('a printed e-graph is read back unchanged', () => {
  fc.assert(
    fc.property(commands, (script) => {
      const egraph = new EGraph<number>();
      const ids = build(egraph, script);
      const serialized = serialize(egraph, { roots: ids.slice(0, 3) });
      expect(serialized.nodes.size).toBe(egraph.nodeCount);
      expect(unwrap(readSerialized(printSerialized(serialized)))).toEqual(serialized);
    }),
    { seed: 20261128, numRuns: 200 },
  );
});

test('costs, types and subsumption are read', () => {
  const text =
    '{"nodes":{"a":{"op":"a","eclass":"1","cost":2.5,"subsumed":true}},"root_eclasses":[],"class_data":{"1":{"type":"T","let":"x"}}}';
  const read = unwrap(readSerialized(text));
  expect(read.nodes.get('a')).toEqual({
    op: 'a',
    children: [],
    eclass: '1',
    cost: 2.5,
    isSubsumed: true,
  });
  expect(read.classTypes.get('1')).toBe('T');
  expect(unwrap(readSerialized(printSerialized(read)))).toEqual(read);
});

test.each<readonly [string, string, readonly string[]]>([
  ['a list', '[]', ['expected an object with `nodes` and `root_eclasses`']],
  ['no nodes', '{"root_eclasses":[]}', ['`nodes` must be an object of nodes by id']],
  [
    'a missing child',
    '{"nodes":{"a":{"op":"f","eclass":"1","children":["b"]}},"root_eclasses":["1"]}',
    ["node `a` has a child `b` that doesn't exist"],
  ],
  [
    'a missing root',
    '{"nodes":{"a":{"op":"f","eclass":"1"}},"root_eclasses":["7"]}',
    ['root class `7` has no nodes'],
  ],
  [
    'wrong types',
    '{"nodes":{"a":{"op":1,"eclass":2,"children":"b","cost":"x","subsumed":0},"b":3},"root_eclasses":"1","class_data":[]}',
    [
      'node `a`: `op` must be a string',
      'node `a`: `children` must be a list of node ids',
      'node `a`: `eclass` must be a class name',
      'node `a`: `cost` must be a number',
      'node `a`: `subsumed` must be true or false',
      'node `b` must be an object',
      '`root_eclasses` must be a list of class names',
      '`class_data` must be an object by class',
    ],
  ],
  [
    'ids that are keys of Object.prototype',
    '{"nodes":{"a":{"op":"f","eclass":"1","children":["toString"]}},"root_eclasses":["constructor"]}',
    ["node `a` has a child `toString` that doesn't exist", 'root class `constructor` has no nodes'],
  ],
])('a document with %s is rejected with all its problems', (_, text, messages) => {
  const read = readSerialized(text);
  expect(read.kind === 'err' ? read.error.map((problem) => problem.message) : []).toEqual(messages);
});

test('invalid JSON is rejected', () => {
  for (const text of ['', '{', 'nodes', '{"nodes":NaN}']) {
    const read = readSerialized(text);
    expect(read.kind === 'err' ? read.error[0]?.message.startsWith('not JSON: ') : false).toBe(
      true,
    );
  }
});
