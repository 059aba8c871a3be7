/** The groups of a family run side by side, and share neither links nor faults. */
import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { linkedNodes } from '../../../src/engine/exec/topology.ts';
import { load } from '../../engine/verify/support.ts';
import { groupedVoting } from '../../support/grouped.ts';
import { MemoryCluster } from './support/memory-cluster.ts';

function started(): MemoryCluster {
  const cluster = new MemoryCluster(load(groupedVoting), { clients: 4, messageMs: 0.1 });
  cluster.load.start({ kind: 'closed', clients: 4, commands: null });
  return cluster;
}

test('every group serves its keys, over links within the group', () => {
  const cluster = started();
  const { topology } = cluster;
  expect(cluster.run(200)).toBeGreaterThan(20);
  const linksOf = (index: number): readonly string[] =>
    linkedNodes(topology, at(topology.nodes, index)).map(({ name }) => name);
  expect(linksOf(0)).toEqual(['leader.0', 'leader.1']);
  expect(linksOf(2)).toEqual(['voter.1:0', 'voter.1:1', 'voter.1:2']);
  for (const { node } of cluster.processes) expect(node.status().counters.sent).toBeGreaterThan(0);
});

test('each group needs a majority of its own members', () => {
  const cluster = started();
  const waitsFor = (name: string) => cluster.process(name).node.status().waitsFor;
  cluster.process('voter.0:0').kill();
  cluster.process('voter.1:1').kill();
  expect(cluster.run(400)).toBeGreaterThan(20);
  expect([waitsFor('leader.0'), waitsFor('leader.1')]).toEqual([null, null]);
  cluster.process('voter.1:2').kill();
  cluster.run(400);
  expect(waitsFor('leader.0')).toBeNull();
  expect(waitsFor('leader.1')).toBe('half of the members of voter.1');
});
