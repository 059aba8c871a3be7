/** Plans with batches, groups and shared hosts survive crashes on real processes of both engines. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { checkedOf, shippedSource } from '../../../support/protocols.ts';
import { designed } from '../../../support/services.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { runningOn } from '../../dfir/support/binaries.ts';
import { FaultCluster } from './fault-cluster.ts';

const seed = 30;
const entry = compiledPath('src/service/runtime/host-process.ts');
const keys = { put: [2], remove: [2], get: [2], cell: [0] };

describe.each([
  ['paxos', 'node', { isBatched: true, hasGroups: true, keys }, soak],
  ['raft', 'node', { isBatched: true, hasGroups: true, keys }, soak],
  ['paxos', 'node', { isBatched: false, hasGroups: true, keys }, soak],
  ['raft', 'both', { isBatched: true, hasGroups: false, keys: null }, integration],
  ['paxos', 'both', { isBatched: true, hasGroups: true, keys }, integration],
] as const)('%s on the engines (%s), as %j', (name, engines, design, tier) => {
  test(`stays linearizable while members are killed (seed ${seed})`, tier, async () => {
    const { program } = designed(checkedOf(shippedSource(name)), { store: design });
    // A small log makes the restarts read snapshots.
    const limits = { ...defaultRuntimeLimits, logBytesMax: 16_384 };
    const deployment = { limits, startMs: 300_000, ...(await runningOn(engines, program)) };
    const options = { program, entry, seed, clients: 12, network: false, deployment };
    const cluster = new FaultCluster(options);
    onTestFinished(() => cluster.remove());
    await cluster.start();
    await cluster.progress();

    // Every batcher and every leader has one of these numbers.
    for (const member of [0, 1, 2]) {
      const victims = cluster.nodes.filter(({ identity }) => identity.member === member);
      const pids = new Map(victims.map(({ identity, pid }) => [identity.name, pid]));
      for (const node of pids.keys()) cluster.signal(node, 'SIGSTOP');
      await cluster.progress();
      for (const node of pids.keys()) cluster.signal(node, 'SIGKILL');
      const hasRestarted = () => [...pids].every(([node, pid]) => cluster.node(node).pid !== pid);
      await cluster.until(() => hasRestarted() && cluster.isHealthy);
      await cluster.progress();
    }
    await cluster.restartAll();
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
    expect(cluster.supervisor.failures).toEqual([]);
  });
});
