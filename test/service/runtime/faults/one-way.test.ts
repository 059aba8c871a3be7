/**
 * Both logs keep serving on real processes while the network is cut in one direction, or flaps.
 * `test/protocols/partitions.test.ts` has the simulated counterparts.
 */
import { describe, expect, onTestFinished, test } from 'vitest';
import { at } from '../../../../src/base/assert.ts';
import { linkedNodes } from '../../../../src/engine/exec/topology.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { shipped } from '../../../support/protocols.ts';
import { soak } from '../../../support/tiers.ts';
import { FaultCluster, pause } from './fault-cluster.ts';
import { entryRole } from './store-audit.ts';

const seed = 42;

/** Longer than the election timeouts of both logs, so that each fault has its full effect. */
const faultMs = 800;

/** A cut lasts until the clients are served, so a service that waits for the network takes this. */
const livenessMs = 90_000;

async function started(log: string): Promise<FaultCluster> {
  const cluster = new FaultCluster({
    program: shipped(log),
    entry: compiledPath('src/service/runtime/host-process.ts'),
    seed,
    clients: 4,
    network: true,
    deployment: { startMs: 300_000 },
  });
  onTestFinished(() => cluster.remove());
  await cluster.start();
  await cluster.progress();
  return cluster;
}

/** Checks that every client gets a reply to a new request. */
async function expectService(cluster: FaultCluster, fault: string): Promise<void> {
  const timeout = AbortSignal.timeout(livenessMs);
  let isServed = false;
  void cluster.progress().then(() => {
    isServed = true;
  });
  await cluster.until(() => isServed || timeout.aborted);
  expect(isServed, `the clients are served while ${fault}`).toBe(true);
}

/** Returns the index of the member that sends most among those that take requests. */
async function leaderOf(cluster: FaultCluster): Promise<number> {
  const role = entryRole(cluster.supervisor.topology);
  const sent = (index: number): number => at(cluster.nodes, index).status?.counters.sent ?? 0;
  const before = cluster.nodes.map((_, index) => sent(index));
  await pause(faultMs);
  await cluster.progress();
  const recent = (index: number): number => sent(index) - at(before, index);
  const members = cluster.supervisor.topology.nodes.filter((node) => node.role === role);
  members.sort((a, b) => recent(b.index) - recent(a.index));
  return at(members, 0).index;
}

function othersThan(cluster: FaultCluster, member: number): readonly number[] {
  return cluster.nodes.map((_, index) => index).filter((index) => index !== member);
}

async function expectCleanEnd(cluster: FaultCluster): Promise<void> {
  expect(cluster.events).toEqual([]);
  expect(await cluster.finish()).toEqual([]);
}

describe.each(['paxos', 'raft'])(`%s (seed ${seed})`, soak, (log) => {
  test('a leader that can send but cannot hear is replaced, and so is its successor', async () => {
    const cluster = await started(log);
    for (let round = 0; round < 2; round++) {
      const leader = await leaderOf(cluster);
      cluster.network.partition(othersThan(cluster, leader), [leader], 'one-way');
      await expectService(cluster, `${at(cluster.nodes, leader).identity.name} cannot hear`);
      cluster.network.heal();
    }
    await expectCleanEnd(cluster);
  });

  test('no one-way partition between two members stops the service', async () => {
    const cluster = await started(log);
    const { topology } = cluster.supervisor;
    for (const from of topology.nodes) {
      for (const to of linkedNodes(topology, from)) {
        cluster.network.partition([from.index], [to.index], 'one-way');
        await pause(faultMs);
        await expectService(cluster, `${from.name} cannot send to ${to.name}`);
        cluster.network.heal();
      }
    }
    await expectCleanEnd(cluster);
  });

  test('no member that keeps dropping out and returning stops the service', async () => {
    const cluster = await started(log);
    for (const { index, name } of cluster.supervisor.topology.nodes) {
      let outages = 0;
      let isOver = false;
      const flap = async (): Promise<void> => {
        while (!isOver) {
          cluster.network.partition([index], othersThan(cluster, index));
          await pause(faultMs);
          // The blocked messages are lost in one outage, and arrive late in the next.
          if (outages % 2 === 0) cluster.network.break(index);
          cluster.network.heal();
          outages += 1;
          await pause(faultMs / 4);
        }
      };
      const flapping = flap();
      try {
        while (outages < 3) await expectService(cluster, `${name} keeps dropping out`);
      } finally {
        isOver = true;
        await flapping;
      }
    }
    await expectCleanEnd(cluster);
  });
});
