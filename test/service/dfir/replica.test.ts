/** A replicated role on the DFIR engine, in one group with Node.js processes. */
import { test } from 'vitest';
import { rangeStore } from '../../../bench/catch-up/cluster.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { integration } from '../../support/tiers.ts';
import { expectCatchUpAndRestart } from '../runtime/support/large-state.ts';
import { runningOn } from './support/binaries.ts';

test("the engines exchange snapshots, and restart on each other's disks", integration, async () => {
  const program = rangeStore('raft');
  // With this limit, the disks have snapshots of several records.
  const limits = { ...defaultRuntimeLimits, logBytesMax: 300_000 };
  const engines = await runningOn('both', program);
  await expectCatchUpAndRestart(program, 10_000, { limits, ...engines });
});
