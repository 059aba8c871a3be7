/** A plan is for a load, and its hosts are priced by what they run. */

import { expect, test } from 'vitest';
import { nodeModel } from '../../cost-models/index.ts';
import { defined } from '../../src/base/assert.ts';
import { measureWorkload } from '../../src/engine/sim/profile/measure-workload.ts';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../src/index.ts';
import { readPlan } from '../../src/language/plan/codec.ts';
import { hostsOf } from '../../src/language/plan/machines.ts';
import { loadTexts, whyUnchanged } from '../../src/language/plan/wording.ts';
import { groupGainMin } from '../../src/optimizer/extract/cost-model.ts';
import { sweep } from '../../src/optimizer/extract/throughput.ts';
import { programOf, shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';

async function planOf(name: string, options: OptimizeOptions = {}): Promise<PlanDocument> {
  const result = await optimize(shippedSource(name), options);
  if (result.kind === 'err') throw new Error(result.error.map(({ message }) => message).join('\n'));
  const { document } = result.value;
  expect(readPlan(JSON.stringify(document), 'plan.json')).toMatchObject({ kind: 'ok' });
  return document;
}

function gainOf({ original, plan }: PlanDocument): number {
  return plan.predicted.throughput / original.predicted.throughput;
}

test('the plan for the peak beats the original only above its break-even point', async () => {
  const { breakEvenClients, shape, plan } = await planOf('voting');
  const even = defined(breakEvenClients, 'the plan is faster at the peak');
  const peakPlanWith = (clients: number) =>
    planOf('voting', { load: { clients }, alternative: defined(shape, 'a shape') });
  expect(gainOf(await peakPlanWith(8 * even))).toBeGreaterThan(1.2);
  const few = await planOf('voting', { load: { clients: Math.floor(even / 2) } });
  expect(few).toMatchObject({ shape: 'direct', cost: { clients: Math.floor(even / 2) } });
  expect(few.plan.machines).toBeLessThan(plan.machines);
});

test('one client is served at the reciprocal of the latency', async () => {
  const { throughput, latencyMs = 0 } = (await planOf('voting', { load: { clients: 1 } })).plan
    .predicted;
  expect((throughput * latencyMs) / 1000).toBeCloseTo(1, 1);
});

test('no rewrite helps behind a single gateway', async () => {
  const document = await planOf('voting', { load: { via: 'http' } });
  const { shape, plan } = document;
  expect(whyUnchanged(document)).toContain('The HTTP gateway is the bottleneck');
  expect([shape, plan.predicted.bottleneck]).toEqual(['direct', 'gateway']);
  expect(plan.predicted.throughput).toBeCloseTo(1e6 / (nodeModel.httpMicroseconds ?? 0));
});

test.for([
  [{ objective: 'latency' }, 'No rewrite lowers the latency by more than the error'],
  [{ objective: 'machines' }, 'No plan keeps this throughput on fewer machines'],
  [{ alternative: 'direct' }, 'The search was restricted to `direct`'],
] as const)('the report says why %j leaves voting unchanged', async ([options, reason]) => {
  expect(whyUnchanged(await planOf('voting', options))).toContain(reason);
});

test('sixteen HTTP clients of Paxos get three hosts and no rewrite', soak, async () => {
  const load = { clients: 16, via: 'http' } as const;
  const document = await planOf('paxos', { load });
  expect(document).toMatchObject({ shape: 'direct', plan: { machines: 3 } });
  // The alternatives are the best for this load, and not those for the peak.
  const groups = await planOf('paxos', { load, alternative: 'groups' });
  const listed = document.alternatives?.find(({ name }) => name === 'groups');
  expect(listed?.machines).toBe(groups.plan.machines);
});

test('the lowest latency needs no groups and no pass', soak, async () => {
  const { trace, search } = await planOf('paxos', { objective: 'latency' });
  expect(trace.map(({ rule }) => rule)).toEqual(['partition/buckets']);
  expect(search.placementGap).toBeUndefined();
});

test('the report says if a plan has more gateways than its original', soak, async () => {
  const document = await planOf('raft', { load: { via: 'http' } });
  expect(loadTexts(document)[0]).toContain(`each of the plan's ${document.plan.processes} hosts`);
});

test('the leaders of Paxos have hosts of their own, and the standbys do not', soak, async () => {
  const { plan, frontier } = await planOf('paxos');
  const hostsWith = (pattern: RegExp) =>
    hostsOf(plan.placement ?? []).filter((nodes) => nodes.some((node) => pattern.test(node)));
  const groups = plan.groups?.[0]?.count ?? 1;
  expect(hostsWith(/^proposer.*:0$/).map((nodes) => nodes.length)).toEqual(Array(groups).fill(1));
  expect(hostsWith(/^proposer.*:1$/).every((nodes) => nodes.length > 1)).toBe(true);
  expect(frontier[0]?.machines).toBe(3);
});

test('large values get the fastest plan, and no replica stalls another group', soak, async () => {
  const { name, text } = shippedSource('paxos');
  const result = await optimize({ name, text: text.replace('bytes(16)', 'bytes(4096)') });
  if (result.kind === 'err') throw new Error('Paxos has a plan');
  const { plan, frontier } = result.value.document;
  const affordable = frontier.filter(({ machines }) => machines <= 24);
  const fastest = Math.max(...affordable.map(({ throughput }) => throughput));
  expect(plan.predicted.throughput * (1 + groupGainMin)).toBeGreaterThanOrEqual(fastest);
  const withReplicas = hostsOf(plan.placement ?? []).filter((nodes) => /store/.test(nodes.join()));
  const groupsByHost = withReplicas.map(
    (nodes) => new Set(nodes.map((node) => /\.\d+/.exec(node)?.[0])).size,
  );
  expect(new Set(groupsByHost)).toEqual(new Set([1]));
  for (const nodes of withReplicas) expect(nodes.join().match(/store/g)).toHaveLength(1);
  // The binary search over the periods relies on this.
  const { periods, at } = sweep(
    result.value.branches.flatMap(({ tables }) => tables),
    24,
  );
  const machines = periods.map((_, index) => at(index)?.machines ?? Number.MAX_VALUE);
  expect(machines).toEqual(machines.toSorted((a, b) => b - a));
});

test('only the replicas of Paxos pay for reordered messages', soak, async () => {
  const program = programOf(shippedSource('paxos'));
  const profile = await measureWorkload(program, { seed: 0, functions: {}, saturates: true });
  if (profile.kind === 'err') throw new Error('paxos.ir runs');
  const { ticks = {}, reordered = {} } = profile.value.saturation ?? {};
  const slowed = Object.keys(ticks).filter(
    (role) => (reordered[role]?.fullTicks ?? 0) > (ticks[role]?.fullTicks ?? 0) + 0.5,
  );
  expect(slowed).toEqual(['store']);
  // Partitioned proxy leaders therefore lose even among the plans that may have them.
  expect((await planOf('paxos', { alternative: 'cuts+partitions' })).shape).toBe('cuts');
});
