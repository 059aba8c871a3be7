/** Verdicts of `bench` on made-up measurements. */
import { expect, test } from 'vitest';
import { shareFor, type Trial } from '../../../src/service/measure/capacity.ts';
import { compare } from '../../../src/service/measure/comparison.ts';
import { estimateRatio } from '../../../src/service/measure/statistics.ts';
import type { WindowMetrics } from '../../../src/service/measure/window.ts';

const share = 0.1;

function windowOf(throughput: number, changes: Partial<WindowMetrics> = {}): WindowMetrics {
  const usage = { messagesPerCommand: 2, batchesPerCommand: 0.01, flushesPerCommand: 0 };
  const node = (role: string, cpuMsPerCommand: number) => {
    return {
      name: role,
      host: role,
      role,
      member: 0,
      part: 0,
      cpuMsPerCommand,
      residentBytes: 0,
      ...usage,
    };
  };
  return {
    clients: 64,
    throughput,
    commands: 3 * throughput,
    latencyMs: null,
    nodes: [node('follower', 0.002), node('leader', 0.01)],
    busiestCores: share,
    totalCores: 0.5,
    generatorCores: 0.1,
    machineCores: 0.7,
    retried: 0,
    ...changes,
  };
}

function compared(before: number[], after: number[], changes: Partial<WindowMetrics> = {}) {
  const trial = (windows: WindowMetrics[]): Trial => {
    return {
      cold: windowOf(50),
      unthrottled: windowOf(500),
      unloaded: null,
      sweep: [],
      windows,
      history: null,
    };
  };
  const plan = after.map((each) => windowOf(each, changes));
  return compare({ share, trials: [trial(before.map((each) => windowOf(each))), trial(plan)] }, 2);
}

test.each([
  ['faster', [100, 100, 100], [190, 200, 210]],
  ['slower', [100, 100, 100], [60, 65, 70]],
  ['same', [100, 100, 100], [103, 104, 105]],
  ['inconclusive', [100, 100, 100], [70, 200, 210]],
  ['inconclusive', [100], [300]],
  ['inconclusive', [100, 100, 0], [300, 300, 300]],
  // The machine's speed changes between rounds, but the pairs agree.
  ['faster', [100, 300, 50], [150, 440, 76]],
])('the verdict is %s for %j against %j', (verdict, before, after) => {
  const found = compared(before, after);
  expect(found?.verdict).toBe(verdict);
  expect(found?.obstacles.length !== 0).toBe(verdict === 'inconclusive');
  expect(JSON.stringify(found?.ratio)).not.toContain('null');
});

test('capacity is throughput over the share, and an incomplete round is left out', () => {
  const found = compared([100, 100, 900], [200, 200]);
  expect(found?.sides.original.capacity).toBeCloseTo(1000);
  expect(found?.ratio.capacity).toBeCloseTo(2);
  expect(found?.sides.optimized.bottleneck).toBe('leader');
  expect(compared([100], [])).toBeNull();
});

test.each([
  [{ machineCores: 1.95 }, 'inconclusive', 'the machine was too busy'],
  [{ generatorCores: 0.95 }, 'inconclusive', 'the load generator was the limit'],
  [{ totalCores: 1.2 }, 'inconclusive', 'the shares do not fit on 2 cores'],
  [{}, 'slower', 'waited for the disk or had too few --clients'],
])('an unused share with %j is %s', (changes, verdict, text) => {
  const found = compared([100, 100, 100], [50, 51, 52], { busiestCores: share / 2, ...changes });
  expect(found?.verdict).toBe(verdict);
  expect([...(found?.obstacles ?? []), ...(found?.notes ?? [])].join()).toContain(text);
});

test('a side whose commands became more expensive is named, and the verdict stands', () => {
  const found = compared([100, 100, 100], [10, 10, 10]);
  expect(found?.verdict).toBe('slower');
  expect(found?.notes).toEqual([expect.stringContaining('of the plan rose 5.0x during the run')]);
  expect(compared([100, 100, 100], [40, 40, 40])?.notes).toEqual([]);
});

test.each([
  [[110, 200, 280, 300, 330, 460], 1],
  [[110, 460, 280, 300, 330, 200], 0],
  [[300, 301, 302, 303, 304, 305], 0],
])('a plan with the rates %j gets %d notes about its warm-up', (rates, count) => {
  const note = expect.stringContaining('the plan was still getting faster');
  const found = compared(Array(rates.length).fill(100), rates);
  expect(found?.notes).toEqual(Array(count).fill(note));
});

test('the interval is that of the t distribution on the logarithms', () => {
  const { mean, interval } = estimateRatio([1, Math.E, Math.E ** 2]);
  expect(mean).toBeCloseTo(Math.E);
  expect(interval?.map(Math.log)[1]).toBeCloseTo(1 + 4.303 / Math.sqrt(3));
});

test('one stalled round in eight does not decide the ratio', () => {
  const { mean, interval } = estimateRatio([1.4, 1.5, 1.6, 0.05, 1.5, 1.4, 1.6, 1.5]);
  expect(mean).toBeCloseTo(1.48);
  expect(interval?.[0]).toBeGreaterThan(1.3);
});

test('the share leaves room for all processes and for the load generator', () => {
  const usage = { busiestCores: 0.2, totalCores: 1.6, generatorCores: 0.4 };
  expect(shareFor(windowOf(1, usage), 2)).toBeCloseTo(0.14);
  expect(shareFor(windowOf(1, usage), 64)).toBeCloseTo(0.35);
});
