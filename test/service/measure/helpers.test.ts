/** Unit tests for the harness's helpers: histograms, statistics and control groups. */
import { expect, test } from 'vitest';
import { findCpuHierarchy } from '../../../bench/capacity/cgroups.ts';
import { LatencyHistogram } from '../../../src/service/measure/latency-histogram.ts';
import { spreadOf } from '../../../src/service/measure/statistics.ts';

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

test('a spread has the median, the extremes and the median absolute deviation', () => {
  expect(spreadOf([5, 1, 9, 3])).toEqual({ median: 4, min: 1, max: 9, mad: 2 });
  expect(spreadOf([7])).toEqual({ median: 7, min: 7, max: 7, mad: 0 });
  expect(spreadOf([])).toEqual({ median: 0, min: 0, max: 0, mad: 0 });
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
