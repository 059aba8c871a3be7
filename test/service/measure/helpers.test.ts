/** Unit tests for the harness's helpers: histograms, statistics and control groups. */
import { expect, test } from 'vitest';
import { findCpuHierarchy } from '../../../bench/capacity/cgroups.ts';
import { LatencyHistogram } from '../../../src/service/measure/latency-histogram.ts';
import { median } from '../../../src/service/measure/statistics.ts';

test('a histogram keeps three digits over six orders of magnitude and resets when read', () => {
  const histogram = new LatencyHistogram();
  for (let at = 1; at <= 1000; at++) histogram.record(at / 10);
  histogram.record(60_000);
  const metrics = histogram.take();
  expect(metrics?.p50).toBeCloseTo(50, 0);
  expect(metrics?.p99).toBeCloseTo(99, 0);
  expect((metrics?.max ?? 0) / 60_000).toBeCloseTo(1, 2);
  expect(histogram.take()).toBeNull();
});

test('samples have a median', () => {
  const samples = [[5, 1, 9, 3], [7], []];
  expect(samples.map(median)).toEqual([4, 7, 0]);
});

test('the CPU controller is found in cgroup v1, in v2, and when both are mounted', () => {
  const one = '33 29 0:27 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct';
  const two = '30 29 0:26 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw';
  expect(findCpuHierarchy(`${two}\n${one}`, '4:cpu,cpuacct:/me\n0::/')).toEqual({
    version: 1,
    folder: '/sys/fs/cgroup/cpu,cpuacct/me',
  });
  expect(findCpuHierarchy(two, '0::/')).toEqual({ version: 2, folder: '/sys/fs/cgroup/unified' });
  expect(findCpuHierarchy('22 1 8:1 / / rw - ext4 /dev/sda rw', '0::/')).toBeNull();
});
