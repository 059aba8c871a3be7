/** The optimizer chooses the design of a replicated role, and its numbers of groups and batchers. */

import { expect, test } from 'vitest';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../src/index.ts';
import { hostsOfBatchers } from '../../src/optimizer/variants.ts';
import { catalogReads, designed, loadService, overTextbook } from '../support/services.ts';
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
  expect(counts).toEqual([1, 3, 7]);
});

test(
  'a target that the original meets needs no groups, and no separate batchers',
  soak,
  async () => {
    const options = { objective: 'machines', target: 1000 } as const;
    const { plan, design, trace } = await planOf('accounts', options);
    const rules = ['batch/commands', 'fuse/batchers', 'fuse/log-roles'];
    expect(trace.map(({ rule }) => rule)).toEqual(rules);
    expect(plan.machines).toBe(5);
    // Batches cost no machine here, and win the tie with less work.
    expect(design).toEqual({
      bank: { isBatched: true, keys: null, embedsBatchers: true, isFused: true },
    });
  },
);

test('reads without once travel in markers, with a certificate', soak, async () => {
  const { trace, design, certificate } = await planOf('catalog');
  expect(trace.map(({ rule }) => rule)).toContain('read/markers');
  expect(design).toMatchObject({ catalog: { reads: catalogReads } });
  expect(certificate.verdict).toBe('certified');
});

test('a read that is once is declined, with the remedy', soak, async () => {
  const { declined } = await planOf('store');
  expect(declined.find(({ rule }) => rule === 'read/markers')?.reason).toContain('Remove `once`');
});

test('the host of a batcher is found through every fusion', () => {
  const service = loadService('accounts', overTextbook(3));
  const apart = { isBatched: true, keys: null };
  const embedded = { ...apart, embedsBatchers: true } as const;
  const designs = [apart, embedded, { ...embedded, isFused: true } as const];
  const hosts = designs.map((bank) => hostsOfBatchers(designed(service, { bank })));
  expect(hosts).toEqual([[], ['proposer'], ['bank']]);
  expect(hostsOfBatchers(service)).toEqual([]);
});
