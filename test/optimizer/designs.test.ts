/** The optimizer chooses the design of a replicated role, and its numbers of groups and batchers. */

import { expect, test } from 'vitest';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../src/index.ts';
import { catalogReads, loadService } from '../support/services.ts';
import { soak } from '../support/tiers.ts';

async function planOf(name: string, options: OptimizeOptions = {}): Promise<PlanDocument> {
  const result = await optimize(loadService(name).source, options);
  if (result.kind === 'err') throw new Error(result.error.map(({ message }) => message).join('\n'));
  return result.value.document;
}

test('a keyed role is batched and partitioned, with a certificate', async () => {
  const { trace, plan, certificate } = await planOf('accounts');
  expect(trace.map(({ rule }) => rule)).toEqual(['batch/commands', 'partition/groups']);
  expect(plan.groups).toMatchObject([{ role: 'bank', batched: true, partitionKey: ['account'] }]);
  expect(certificate.verdict).toBe('certified');
});

test('a role with one order for all commands is only batched', soak, async () => {
  const { plan } = await planOf('counter');
  expect(plan.groups).toMatchObject([{ count: 1, batched: true }]);
});

test('more machines buy more groups, and no plan exceeds its limit', soak, async () => {
  const counts: number[] = [];
  for (const machinesMax of [10, 20, 45]) {
    const { plan } = await planOf('accounts', { machinesMax });
    expect(plan.machines).toBeLessThanOrEqual(machinesMax);
    counts.push(plan.groups?.[0]?.count ?? 0);
  }
  expect(counts).toEqual([2, 3, 4]);
});

test(
  'a target that the original meets needs no groups, and only three machines',
  soak,
  async () => {
    const { plan } = await planOf('accounts', { objective: 'machines', target: 1000 });
    expect(plan).toMatchObject({ machines: 3, processes: 3, groups: [{ count: 1 }] });
  },
);

test('reads without once can travel in markers, with a certificate', soak, async () => {
  const { trace, design, certificate } = await planOf('catalog', {
    alternative: 'batched+markers',
  });
  expect(trace.map(({ rule }) => rule)).toContain('read/markers');
  expect(design).toMatchObject({ catalog: { reads: catalogReads } });
  expect(certificate.verdict).toBe('certified');
});

test('the tolerance applies once, also if the smallest plan shares hosts', soak, async () => {
  const { name, text } = loadService('catalog').source;
  const scanning = text.replace('surveyed(id, _) weight 1', 'surveyed(id, _) weight 50');
  const result = await optimize({ name, text: scanning });
  if (result.kind === 'err') throw new Error('the catalog has a plan');
  const { plan, frontier, cost, shape } = result.value.document;
  const fastest = Math.max(...frontier.map(({ throughput }) => throughput));
  expect(plan.predicted.throughput * (1 + (cost.tolerance ?? 0))).toBeGreaterThanOrEqual(fastest);
  expect(shape).toBe('batched+markers');
});

test('a read that is once is declined, with the remedy', soak, async () => {
  const { declined } = await planOf('store');
  expect(declined.find(({ rule }) => rule === 'read/markers')?.reason).toContain('Remove `once`');
});
