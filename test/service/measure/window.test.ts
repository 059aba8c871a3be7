/** The length of a window, with a load generator whose readings are given. */
import { expect, test } from 'vitest';
import type { SystemUnderTest } from '../../../src/service/measure/system-under-test.ts';
import { measureWindow } from '../../../src/service/measure/window.ts';

/** A system without nodes. Its readings are one second apart, and have these totals of answers. */
function systemWith(totals: readonly number[]): SystemUnderTest {
  const readings = totals.map((answered, second) => {
    return { atMs: 1000 * second, cpuUs: 0, latency: null, totals: { answered, retried: 0 } };
  });
  const load = { failure: null, start() {}, async drain() {}, read: async () => readings.shift() };
  const supervisor = { nodes: [], failures: [], requestStatus() {} };
  return { load, supervisor, directory: [] } as unknown as SystemUnderTest;
}

test.for([
  ['ends on time if every client was answered', [50, 60, 900], 10],
  ['outlasts a pause, and includes it', [50, 50, 52, 110], 20],
  ['ends although the system answers nothing', [50, 50, 50, 50, 900], 0],
] as const)('a window %s', async ([, totals, throughput]) => {
  const options = { clients: 10, rampMs: 0, windowMs: 0, extensionsMax: 2, machineBusyMs: () => 0 };
  expect(await measureWindow(systemWith(totals), options)).toMatchObject({ throughput });
});
