/** Predictions of throughput and latency, and the plans that they select. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { rules } from '../../../rules/index.ts';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Objective, PlanDocument } from '../../../src/language/plan/document.ts';
import { type Forecast, predict } from '../../../src/optimizer/extract/predict.ts';
import { optimize } from '../../../src/optimizer/optimize.ts';
import { searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import { root } from '../../support/files.ts';
import { programOf, shipped, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

function predicted(program: Program, commands: number = defaultLoadOptions.commands): Forecast {
  const profile = measureLoad(program, { ...defaultLoadOptions, commands });
  if (profile.kind === 'err') throw new Error(profile.error.message);
  return predict({ program, profile: profile.value }, publishedModel);
}

interface PlanRequest {
  readonly objective?: Objective;
  readonly machinesMax?: number;
  readonly target?: number;
}

async function planFor(
  name: string,
  options: PlanRequest,
): Promise<PlanDocument & { reached: boolean }> {
  const { objective = 'throughput', machinesMax = null, target = null } = options;
  const source = shippedSource(name);
  const request = { source, objective, machinesMax, target, rules, seed: 0, functions: {} };
  const optimized = await optimize({ ...request, model: publishedModel, limits: searchLimits });
  if (optimized.kind === 'err') throw new Error(optimized.error[0]?.message);
  return { ...optimized.value.document, reached: optimized.value.reached };
}

test('the prediction for a plan matches the prediction from profiling its program', async () => {
  const document = await planFor('voting', { machinesMax: 26 });
  const { machines, predicted: expected } = document.plan;
  const again = predicted(programOf({ name: 'plan.ir', text: document.ir }), 300);
  expect(document.plan.predicted.throughput).toBeGreaterThan(
    2 * document.original.predicted.throughput,
  );
  expect(again.machines).toBe(machines);
  // The key is the command id, so a few hundred commands balance to within a few percent.
  expect(again.prediction.throughput / expected.throughput).toBeCloseTo(1, 1);
  expect(again.prediction.latencyMs).toBeCloseTo(expected.latencyMs ?? 0, 2);
  expect(again.prediction.bottleneck).toBe(expected.bottleneck);
});

test('the prediction for the Paxos plan matches its profile too', soak, async () => {
  const document = await planFor('paxos', { machinesMax: 20 });
  const expected = document.plan.predicted;
  const again = predicted(programOf({ name: 'plan.ir', text: document.ir }));
  expect(again.prediction.throughput / expected.throughput).toBeCloseTo(1, 1);
});

test(
  'a target selects the fewest machines, and is not reached under too low a cap',
  soak,
  async () => {
    const plan = await planFor('voting', { target: 200_000 });
    const front = plan.frontier.find((point) => point.throughput >= 200_000);
    expect(plan.plan.machines).toBe(front?.machines);
    expect(plan.reached).toBe(true);
    const capped = await planFor('voting', { target: 200_000, machinesMax: 5 });
    expect(capped.reached).toBe(false);
  },
);

test('without a cap, no machines are added for a gain within the tolerance', soak, async () => {
  const { plan: small } = await planFor('voting', {});
  const { plan, frontier } = await planFor('voting', { machinesMax: 12 });
  const gain = plan.predicted.throughput / small.predicted.throughput - 1;
  expect(plan.machines).toBeGreaterThan(small.machines);
  expect(gain).toBeGreaterThan(0);
  expect(gain).toBeLessThan(publishedModel.tolerance);
  // No smaller plan is within the tolerance.
  const smaller = frontier.filter(({ machines }) => machines < small.machines);
  for (const { throughput } of smaller) {
    expect(plan.predicted.throughput / throughput - 1).toBeGreaterThan(publishedModel.tolerance);
  }
});

test('latency is the sum of hops, flushes, work and the wait for the slowest answer', () => {
  const { hopMs, jitterMs, syncMs } = publishedModel.latency;
  const voting = predicted(shipped('voting'));
  const workMs = voting.roles.reduce((sum, role) => sum + role.microseconds / 1000, 0);
  // The leader waits for the slowest of three participants.
  const slowest = jitterMs * (1 / 3 + 1 / 2 + 1 / 1 - 1);
  expect(voting.prediction.latencyMs).toBeCloseTo(4 * hopMs + slowest + workMs, 6);
  const kvs = predicted(shipped('kvs'));
  const served = (kvs.roles[0]?.microseconds ?? 0) / 1000;
  expect(kvs.prediction.latencyMs).toBeCloseTo(2 * hopMs + served, 6);
  const commit = predicted(shipped('2pc')).prediction.latencyMs ?? 0;
  expect(commit).toBeGreaterThan(6 * hopMs + 3 * syncMs);
  expect(commit).toBeLessThan(6 * hopMs + 3 * syncMs + 0.5);
});

test('a decoupled plan has one more hop than its base program', () => {
  const file = 'cost-models/calibration/voting-plan.ir';
  const plan = predicted(programOf({ name: file, text: readFileSync(join(root, file), 'utf8') }));
  const more =
    (plan.prediction.latencyMs ?? 0) - (predicted(shipped('voting')).prediction.latencyMs ?? 0);
  expect(more).toBeGreaterThan(publishedModel.latency.hopMs - 0.01);
  expect(more).toBeLessThan(publishedModel.latency.hopMs + 0.02);
  expect(plan.machines).toBe(6);
  expect(plan.prediction.dollarsPerHour).toBeCloseTo(6 * publishedModel.dollarsPerMachineHour);
});
