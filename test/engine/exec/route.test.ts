/** Routing of messages to partitions. */

import { expect, test } from 'vitest';
import { partitionOf, routeHash } from '../../../src/engine/exec/route.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';

test.each<[Fact, number]>([
  [['a'], 0x499fde3c],
  [[1, 2], 0x407a6f66],
  [[''], 0x47267e57],
  [['key', 7], 0x77190fe0],
  [[[1, true]], 0x901eaf61],
  [['é'], 0x67f9c521],
])('the hash of %j is fixed, because existing plans route by it', (values, hash) => {
  expect(routeHash(values)).toBe(hash);
});

test('a single integer is routed by its non-negative remainder', () => {
  expect([0, 1, 2, 3, 7, -1, -3].map((value) => partitionOf([value], 3))).toEqual([
    0, 1, 2, 0, 1, 2, 0,
  ]);
});

test('other keys are hashed evenly', () => {
  const counts = [0, 0, 0, 0, 0];
  for (let key = 0; key < 10_000; key++) {
    const partition = partitionOf([`k${key}`], 5);
    counts[partition] = (counts[partition] ?? 0) + 1;
  }
  expect(Math.min(...counts)).toBeGreaterThan(1900);
  expect(partitionOf([5, 5], 5)).not.toBe(partitionOf([5, 6], 5));
  expect(partitionOf(['x'], 1)).toBe(0);
});
