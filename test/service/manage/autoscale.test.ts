/** The autoscaler's policy, and its loop on a deployment in virtual time. */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { activeGroups } from '../../../src/service/manage/admin.ts';
import { balanced, spread } from '../../../src/service/manage/assignment.ts';
import { Autoscaler, paysOff, wantedCapacity } from '../../../src/service/manage/autoscale.ts';
import { withGroups, withSpread } from '../../../src/service/manage/release.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, counters, repeat } from './support/programs.ts';

/** Returns the numbers of groups that the policy chooses, if each takes 100 commands per second. */
function sizesUnder(loads: readonly number[], facts = 0): readonly number[] {
  const sizeOf = (groups: number) => ({ capacity: 100 * groups, processes: 5 * groups });
  const sizes = [1];
  let demands: number[] = [];
  for (const load of loads) {
    demands.push(load);
    const now = sizeOf(sizes.at(-1) ?? 1);
    const groups = Math.ceil((wantedCapacity(demands, now.capacity) ?? now.capacity) / 100);
    if (!paysOff(demands, now, sizeOf(groups), facts)) continue;
    sizes.push(groups);
    demands = [];
  }
  return sizes;
}

const steady = (load: number, windows: number): number[] => Array(windows).fill(load);

test('the policy follows a load that triples and falls back, unless moving costs more', () => {
  const loads = [...steady(70, 20), ...steady(210, 20), ...steady(70, 20)];
  expect(sizesUnder(loads)).toEqual([1, 3, 1]);
  expect(sizesUnder(loads, 5_000_000)).toEqual([1]);
});

test('noise of 10 % around any load never makes it grow after shrinking (seed 1)', () => {
  const prng = Prng.fromSeed(1);
  for (let load = 50; load < 500; load += 5) {
    const sizes = sizesUnder(
      Array.from({ length: 300 }, () => (load * (90 + prng.below(21))) / 100),
    );
    const turns = sizes.filter(
      (size, index) => size < (sizes[index - 1] ?? 0) && index < sizes.length - 1,
    );
    expect(turns, `${load}: ${sizes}`).toEqual([]);
  }
});

test('short bursts change nothing', () => {
  expect(
    sizesUnder(Array.from({ length: 200 }, (_, window) => (window % 6 < 2 ? 500 : 50))),
  ).toEqual([1]);
});

test('a hot bucket gets a group to itself, and an even load moves nothing', () => {
  const owners = spread(steady(0, 256), [1, 2, 3]);
  expect(balanced(owners, steady(1, 256))).toEqual(owners);
  const better = balanced(owners, [500, ...steady(1, 255)]);
  expect(better.filter((id) => id === better[0])).toHaveLength(1);
});

test('a deployment grows, isolates a hot key, and shrinks', soak, async () => {
  const design = { counters: { isBatched: true, hasGroups: false, keys: null } };
  const one = { ...(await compiled(counters, undefined, design)), capacity: 600 };
  const placement = { machines: 3, zones: 3 };
  const deployment = new MemoryDeployment(withSpread(one, placement));
  const { admin, prng, reports } = deployment;
  const until = async (holds: () => boolean | Promise<boolean>): Promise<void> => {
    while (!(await holds())) await admin.pause(1000);
    await deployment.settled();
  };
  const groups = async () => activeGroups((await admin.read()).catalog).length;
  await deployment.play(async () => {
    const optimize = async (_: unknown, throughput: number) =>
      withGroups(one, Math.min(2, Math.ceil(throughput / 600)));
    void new Autoscaler(deployment.newAdmin().admin, {
      utilization: 1,
      optimize,
      report: (text) => reports.push(text),
    }).run();
    const clients = [await deployment.client(), await deployment.client(16)];
    const load = repeat(32, () =>
      prng.pick(clients).call('take', { k: prng.below(2) === 0 ? 5 : prng.below(20) }),
    );
    await until(async () => (await groups()) === 2);
    await until(() => reports.some((text) => text.includes('takes the busiest group')));
    await load.stop();
    await until(async () => (await groups()) === 1);
    expect((await admin.activeRelease(await admin.read())).spread).toEqual(placement);
  });
  expect(reports.filter((text) => text.includes('the plan is now'))).toHaveLength(2);
  expect(reports).toContainEqual(expect.stringContaining('the key "5" is hot'));
});
