/** Compares the best plans of two different base programs for a request. */
import { expect, test } from 'vitest';
import type { Objective } from '../../../src/language/plan/document.ts';
import { isBetter } from '../../../src/optimizer/extract/if-cheaper.ts';

interface Figures {
  readonly throughput: number;
  readonly machines: number;
  readonly latencyMs?: number;
  readonly reached?: boolean;
}

function better(
  one: Figures,
  other: Figures,
  request: {
    readonly objective?: Objective;
    readonly target?: number;
    readonly machinesMax?: number;
  } = {},
): boolean {
  const found = ({ throughput, machines, latencyMs = 1, reached = true }: Figures) => {
    const predicted = { throughput, latencyMs, bottleneck: '' };
    return { document: { plan: { machines, roles: [], predicted, channels: [] } }, reached };
  };
  const { objective = 'throughput', target = null, machinesMax = null } = request;
  const model = { tolerance: 0.03, spendsWholeCap: true };
  return isBetter(found(one), found(other), { objective, target, machinesMax, model });
}

test('the faster plan wins, unless there is no cap and the gain is within the tolerance', () => {
  const [small, large] = [
    { throughput: 100, machines: 4 },
    { throughput: 102, machines: 9 },
  ];
  expect([better(large, small), better(small, large)]).toEqual([false, true]);
  const offered = { machinesMax: 9 };
  expect([better(large, small, offered), better(small, large, offered)]).toEqual([true, false]);
  expect(better({ throughput: 200, machines: 9 }, small)).toBe(true);
  expect(better(small, small)).toBe(false);
});

test('the objective decides between two plans, and reaching the target comes first', () => {
  const [quick, cheap] = [
    { throughput: 100, machines: 9, latencyMs: 1 },
    { throughput: 50, machines: 4, latencyMs: 2 },
  ];
  expect(better(quick, cheap, { objective: 'latency' })).toBe(true);
  expect(better(cheap, quick, { objective: 'latency' })).toBe(false);
  expect(better(cheap, quick, { objective: 'machines' })).toBe(true);
  expect(better(cheap, quick, { target: 50 })).toBe(true);
  expect(better({ ...cheap, reached: false }, quick, { target: 80 })).toBe(false);
});
