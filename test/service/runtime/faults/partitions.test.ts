/**
 * Network faults: loss, duplication, delay, reordering, partitions and paused processes
 * (docs/explanations/testing.md#fault-injection).
 */
import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { type Engines, runningOn } from '../../dfir/support/binaries.ts';
import { type PaxosForm, paxosAs } from '../support/paxos.ts';
import { FaultCluster, pause } from './fault-cluster.ts';
import { CLIENTS } from './fault-network.ts';

const seed = 30;
const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let current: FaultCluster | null = null;

afterEach(() => {
  current?.remove();
  current = null;
});

async function started(form: PaxosForm, engines: Engines): Promise<FaultCluster> {
  const program = await paxosAs(form);
  const options = { program, entry: nodeEntry, seed, clients: 12, network: true };
  // The long lease keeps the supervisor from killing paused or slow processes.
  const deployment = { leaseMs: 600_000, ...(await runningOn(engines, program)) };
  current = new FaultCluster({ ...options, deployment });
  await current.start();
  return current;
}

/**
 * Splits the parties into a minority (one member of each role) and the rest, including the clients.
 */
function halves(cluster: FaultCluster): readonly [readonly number[], readonly number[]] {
  const minority = cluster.indexes('proposer:0', 'acceptor:0', 'store:0');
  const all = cluster.nodes.map(({ identity }) => identity.index);
  return [minority, [CLIENTS, ...all.filter((index) => !minority.includes(index))]];
}

describe.each([
  ['paxos', 'original', 'node', soak],
  ['a plan of paxos', 'plan', 'node', soak],
  ['a plan of paxos on both engines', 'plan', 'both', integration],
] as const)('%s', (_, form, engines, tier) => {
  test(
    `stays correct on a faulty network and recovers when it heals (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(form, engines);
      const { network } = cluster;
      await cluster.progress();
      const [minority, majority] = halves(cluster);

      network.partition(minority, majority);
      await cluster.progress();
      network.heal();
      await cluster.until(() => cluster.isHealthy);

      // Messages from the old leader are blocked, but it still receives those of the others.
      network.partition(minority, majority, 'one-way');
      await cluster.progress();
      network.heal();

      // No proposer can reach a majority.
      const acceptors = cluster.indexes('acceptor:0', 'acceptor:1');
      network.partition(acceptors, cluster.indexes('proposer:0', 'proposer:1'));
      const since = systemClock.now();
      await pause(600);
      expect(cluster.audit.lastAnsweredIssueTime).toBeLessThan(since);
      network.heal();
      await cluster.progress();

      for (let flap = 0; flap < 8; flap++) {
        network.partition(minority, majority, flap % 2 === 0 ? 'both' : 'one-way');
        await pause(80);
        network.heal();
        if (flap % 2 === 1) for (const party of [CLIENTS, ...minority]) network.break(party);
        await pause(60);
      }
      await cluster.progress();

      network.disturb({ loss: 0.1, duplication: 0.1, delayMs: 0, delayMaxMs: 12 });
      await cluster.progress();
      await cluster.progress();
      network.disturb({});
      await cluster.progress();
      const { dropped, duplicated, overtaken, broken } = network.counts;
      for (const count of [dropped, duplicated, overtaken, broken]) {
        expect(count).toBeGreaterThan(0);
      }
      expect(await cluster.finish()).toEqual([]);
    },
  );

  test(
    `a replica that crashed behind a partition catches up and can reply alone (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(form, engines);
      const { network } = cluster;
      await cluster.progress();
      const [minority, majority] = halves(cluster);
      network.partition(minority, majority);
      cluster.signal('store:0', 'SIGKILL');
      await cluster.until(() => cluster.node('store:0').restarts > 0);
      await cluster.progress();
      network.heal();
      network.partition(cluster.indexes('store:1', 'store:2'), [CLIENTS]);
      await cluster.progress();
      await cluster.progress();
      network.heal();
      expect(await cluster.finish()).toEqual([]);
    },
  );

  test(
    `a paused leader is replaced, and does no harm when it resumes (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(form, engines);
      await cluster.progress();
      const proposers = cluster.nodes.filter(({ identity }) =>
        identity.role.startsWith('proposer'),
      );
      for (const member of [0, 1]) {
        const parts = proposers.filter(({ identity }) => identity.member === member);
        for (const { identity } of parts) cluster.signal(identity.name, 'SIGSTOP');
        await cluster.progress();
        for (const { identity } of parts) cluster.signal(identity.name, 'SIGCONT');
        await cluster.progress();
      }
      const { identity } = cluster.node('acceptor:2');
      cluster.signal(identity.name, 'SIGSTOP');
      await cluster.progress();
      cluster.signal(identity.name, 'SIGCONT');
      await cluster.progress();
      expect(cluster.events).toEqual([]);
      expect(await cluster.finish()).toEqual([]);
    },
  );
});
