/** A replica catches up on a large state on real processes, and then all replicas restart. */
import { expect, onTestFinished } from 'vitest';
import { StoreCluster } from '../../../../bench/catch-up/cluster.ts';
import { audit, restartReplicas, runCatchUp } from '../../../../bench/catch-up/scenario.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import type { DeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { compiledPath } from '../../../support/compiled.ts';

/** `program` is `bench/catch-up/store.ir` on some log. */
export async function expectCatchUpAndRestart(
  program: Program,
  keys: number,
  options: Partial<DeploymentOptions>,
): Promise<void> {
  const entry = compiledPath('src/service/runtime/host-process.ts');
  // A busy machine starts processes slowly.
  const patience = { startMs: 300_000, leaseMs: 600_000 };
  const cluster = new StoreCluster(program, { entry, ...patience, ...options });
  onTestFinished(() => cluster.remove());
  await cluster.start();

  const { catchUp, received, intact } = await runCatchUp(cluster, keys, 'value');
  expect(intact).toBe(keys);
  // The log was truncated, so the keys came one by one.
  expect(received).toBeGreaterThan(keys);
  expect(catchUp.answers).toBeGreaterThan(100);
  const healthy = catchUp.replicas.slice(0, 2);
  for (const { startBytes, peakBytes } of healthy) expect(peakBytes).toBeLessThan(1.5 * startBytes);
  const restarted = cluster.nodes.filter(({ status }) => status?.starts !== 1);
  expect(restarted.map(({ identity }) => identity.name)).toEqual(['store:2']);

  await restartReplicas(cluster);
  expect(await audit(cluster, keys, 'value')).toBe(keys);
  expect(cluster.nodes.flatMap(({ faults }) => faults ?? [])).toEqual([]);
}
