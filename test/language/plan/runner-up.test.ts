/** The phrases that explain why the runner-up ranks second. */

import { expect, test } from 'vitest';
import type { CostRequest, Objective, PlanRole } from '../../../src/language/plan/document.ts';
import { explainRunnerUp, type RankedPlan } from '../../../src/language/plan/runner-up.ts';

const role = (name: string, partitionKey: readonly string[]): Omit<PlanRole, 'clauses'> => {
  return { name, origin: name, by: 'original', instances: 2, of: 1, partitionKey };
};

const plan = (machines: number, throughput: number, latencyMs: number, key = 'x'): RankedPlan => ({
  machines,
  predicted: { throughput, latencyMs, bottleneck: 'a' },
  roles: [role('a', [key])],
});

const request = (objective: Objective, target?: number): CostRequest => {
  return { objective, model: 'm', ...(target === undefined ? {} : { target }) };
};

test.each([
  [plan(10, 900, 1), request('throughput'), '10% less throughput'],
  [plan(10, 999, 1), request('throughput'), 'slightly less throughput'],
  [plan(12, 1000, 1), request('throughput'), '2 machines more for the same throughput'],
  [plan(11, 1000, 1), request('machines'), '1 machine more'],
  [plan(11, 1200, 1), request('throughput', 800), '1 machine more to reach the target'],
  [
    plan(13, 1001, 1),
    request('throughput'),
    "3 machines more for 0.1% more throughput, which is within the cost model's tolerance",
  ],
  [
    plan(11, 900, 0.98),
    request('latency'),
    "1 machine more for 2.0% less latency, which is within the cost model's tolerance",
  ],
  [plan(10, 1000, 1.5), request('latency'), '50% more latency'],
  [plan(11, 900, 1), request('latency'), '1 machine more for the same latency'],
  [plan(10, 1000, 1, 'y'), request('throughput'), 'as good, with a partitioned by y'],
])('runner-up %# is explained by its deciding difference', (other, cost, expected) => {
  expect(explainRunnerUp(plan(10, 1000, 1), other, cost)).toBe(expected);
});

test('a component that the best plan lacks is named', () => {
  const best = plan(10, 1000, 1);
  const other = { ...best, roles: [...best.roles, role('b', [])] };
  expect(explainRunnerUp(best, other, request('throughput'))).toBe(
    'as good, with b in place of other components',
  );
});
