/** The size of batches, against nodes whose cost per batch is known. */

import { expect, test } from 'vitest';
import { defaultRuntimeLimits as limits } from '../../../src/service/runtime/limits.ts';
import { BatchSizer } from '../../../src/service/runtime/node/batch-sizer.ts';

/** Runs a node for 60 s of virtual time. Returns its final backlog and its last batch. */
function run(node: { backlog: number; arrivalsPerMs: number; msOf: (size: number) => number }) {
  const sizer = new BatchSizer(limits);
  let { backlog } = node;
  let size = 0;
  for (let nowMs = 0; nowMs < 60_000; ) {
    size = Math.min(backlog, sizer.next(backlog));
    const tookMs = node.msOf(size);
    nowMs += tookMs;
    sizer.record(size, tookMs, nowMs);
    backlog += Math.ceil(node.arrivalsPerMs * tookMs) - size;
  }
  return { backlog, size };
}

test.each([40, 1000])('a node whose every batch takes %i ms works off its backlog', (fixedMs) => {
  const { backlog } = run({ backlog: 100_000, arrivalsPerMs: 3, msOf: () => fixedMs });
  expect(backlog).toBeLessThan(limits.inboxHigh / 2);
});

test('expensive inputs are evaluated in batches of `batchMs`', () => {
  const { size } = run({ backlog: 400, arrivalsPerMs: 2, msOf: (inputs) => inputs / 2 });
  expect(size).toBe(2 * limits.batchMs);
});

test('a node counts as behind for a while after it has taken a large backlog at once', () => {
  const sizer = new BatchSizer(limits);
  const backlog = limits.inboxHigh + 1;
  expect(sizer.isBehind(limits.inboxHigh, 0)).toBe(false);
  expect(sizer.isBehind(backlog, 0)).toBe(true);
  sizer.record(sizer.next(backlog), 500, 500);
  expect(sizer.isBehind(0, 499 + limits.behindMs)).toBe(true);
  expect(sizer.isBehind(0, 500 + limits.behindMs)).toBe(false);
});
