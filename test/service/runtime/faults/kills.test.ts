/**
 * Process crashes: one at a time, and more at once than the protocol tolerates
 * (docs/explanations/testing.md#fault-injection).
 */
import { afterEach, describe, expect, test } from 'vitest';
import type { DeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { type Engines, runningOn } from '../../dfir/support/binaries.ts';
import { isAlive } from '../support/cluster.ts';
import { type PaxosForm, paxosAs } from '../support/paxos.ts';
import { FaultCluster, pause } from './fault-cluster.ts';

const seed = 20;
const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let current: FaultCluster | null = null;

afterEach(() => {
  current?.remove();
  current = null;
});

async function started(
  form: PaxosForm,
  engines: Engines,
  settings: Partial<DeploymentOptions> = {},
): Promise<FaultCluster> {
  const program = await paxosAs(form);
  const deployment = { ...settings, ...(await runningOn(engines, program)) };
  const options = { program, entry: nodeEntry, seed, clients: 12, network: false, deployment };
  current = new FaultCluster(options);
  await current.start();
  return current;
}

/**
 * Kills the nodes and expects no reply while they are down. Returns false if they restarted too
 * early to check.
 */
async function killAndExpectNoReplies(
  cluster: FaultCluster,
  names: readonly string[],
): Promise<boolean> {
  const areDown = (): boolean => names.every((name) => cluster.node(name).phase === 'down');
  for (const name of names) cluster.signal(name, 'SIGKILL');
  await cluster.until(areDown);
  const since = systemClock.now();
  await pause(1000);
  const answered = cluster.audit.lastAnsweredIssueTime;
  if (!areDown()) return false;
  // Requests issued before the crash may already have been decided.
  expect(answered).toBeLessThan(since);
  return true;
}

describe.each([
  ['paxos', 'original', 'node', soak],
  ['a plan of paxos', 'plan', 'node', soak],
  ['a plan of paxos on both engines', 'plan', 'both', integration],
] as const)('%s', (_, form, engines, tier) => {
  test(
    `keeps replying and loses or repeats no write when each process is killed (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(form, engines);
      await cluster.progress();
      for (const { identity, pid } of cluster.nodes) {
        cluster.signal(identity.name, 'SIGKILL');
        await cluster.progress();
        await cluster.until(() => cluster.isHealthy && cluster.node(identity.name).pid !== pid);
      }
      expect(cluster.nodes.filter(({ restarts }) => restarts === 0)).toEqual([]);
      const pids = cluster.nodes.map(({ pid }) => pid ?? -1);
      expect(await cluster.finish()).toEqual([]);
      expect(pids.filter(isAlive)).toEqual([]);
    },
  );

  test(
    `stops replying while two members of a role are down, then recovers (seed ${seed})`,
    tier,
    async () => {
      const restart = { backoffMs: 1600, backoffMaxMs: 1600, healthyMs: 1 };
      const cluster = await started(form, engines, { restart });
      await cluster.progress();
      for (const kind of ['acceptor', 'proposer']) {
        const pair = [`${kind}:0`, `${kind}:1`];
        while (!(await killAndExpectNoReplies(cluster, pair)))
          await cluster.until(() => cluster.isHealthy);
        await cluster.progress();
        await cluster.until(() => cluster.isHealthy);
      }
      expect(await cluster.finish()).toEqual([]);
    },
  );

  test(
    `loses no write when all processes are killed at once, three times (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(form, engines);
      for (let time = 0; time < 3; time++) {
        await cluster.progress();
        for (const { identity } of cluster.nodes) cluster.signal(identity.name, 'SIGKILL');
        await cluster.progress();
        await cluster.until(() => cluster.isHealthy);
      }
      expect(await cluster.finish()).toEqual([]);
    },
  );
});
