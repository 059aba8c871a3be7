/** The fit behind `optimize calibrate`, and the plans that the default model chooses. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeModel } from '../../cost-models/index.ts';
import { defined } from '../../src/base/assert.ts';
import { measureWorkload } from '../../src/engine/sim/profile/measure-workload.ts';
import { type OptimizeOptions, optimize } from '../../src/index.ts';
import { roleLoads } from '../../src/optimizer/extract/component-load.ts';
import { mapWork, timeOf, workTerms } from '../../src/optimizer/extract/cost-model.ts';
import { readCostModel, writeCostModel } from '../../src/optimizer/extract/cost-model-file.ts';
import { fitModel, type Observed } from '../../src/tools/api/calibrate.ts';
import { load } from '../engine/verify/support.ts';
import { root } from '../support/files.ts';
import { soak } from '../support/tiers.ts';

const folder = join(root, 'cost-models/calibration/node');
const truth = mapWork((term) => {
  if (term === 'wake') return 0;
  if (term === 'batch') return 80;
  if (term === 'flush') return 200;
  if (term === 'socket') return 20;
  return /byte$/i.test(term) ? 0.004 : 0.3;
});

/** Pretends that the calibration programs ran on a machine with known costs. */
async function observed(): Promise<readonly Observed[]> {
  const found: Observed[] = [];
  for (const name of readdirSync(folder)) {
    const program = load(readFileSync(join(folder, name), 'utf8'));
    const options = { seed: 0, functions: {}, saturates: true, hasBursts: name === 'packs.ir' };
    const profile = await measureWorkload(program, options);
    if (profile.kind === 'err' || profile.value.path === null) throw new Error(`${name} runs`);
    const { path } = profile.value;
    const samples = [...roleLoads({ program, profile: profile.value })].map(([role, { work }]) => {
      return { role, work, microseconds: timeOf(work, truth) };
    });
    const latencyMs = 0.05 * path.hops + 2 * path.flushes;
    found.push({ program: name, samples, path, latencyMs });
  }
  return found;
}

test(
  'the calibration programs exercise every term, and the fit recovers known costs',
  soak,
  async () => {
    const all = await observed();
    const samples = all.flatMap((each) => each.samples);
    expect(workTerms.filter((term) => samples.every(({ work }) => work[term] === 0))).toEqual([]);
    const { model } = fitModel(all, 'test', 1);
    expect(model.work).toMatchObject({ batch: 80, flush: 200 });
    expect(model.latency).toMatchObject({ hopMs: 0.05, syncMs: 2 });
    expect(model.tolerance).toBeLessThan(0.01);
    expect(readCostModel(writeCostModel(model), 'model.json')).toEqual({
      kind: 'ok',
      value: model,
    });
  },
);

/** The terms after which a role of the calibration programs is named. */
const isolated = [
  'receive',
  'send',
  'toClient',
  'own',
  'socket',
  'block',
  'aggregate',
  'timeout',
] as const;

test('a microbenchmark varies its unit of work, and the fit can tell all units apart', async () => {
  const samples = (await observed()).flatMap((each) => each.samples);
  const workOf = (name: string) =>
    defined(
      samples.find(({ role }) => role === name),
      name,
    ).work;
  for (const term of isolated) {
    expect(workOf(term)[term], term).toBeGreaterThan(3 * workOf('relay')[term]);
  }
  for (const term of ['retainedByte', 'recordByte', 'packedByte'] as const) {
    expect([workOf('byte')[term], workOf(term).byte / workOf('byte').byte]).toEqual([
      0,
      expect.closeTo(1, 1),
    ]);
  }
  const { model } = fitModel(await observed(), 'test', 1);
  for (const term of workTerms) expect(model.work[term], term).toBeCloseTo(truth[term], 1);
});

test('the profile tells which facts leave the fast path, and which accumulate', async () => {
  const samples = (await observed()).flatMap((each) => each.samples);
  const workOf = (name: string) => samples.find(({ role }) => role === name)?.work;
  // The checker derives several facts of one relation per message, which needs a table.
  expect(workOf('checker')?.block).toBeGreaterThan(5 * (workOf('register')?.block ?? Infinity));
  expect(workOf('register')).toMatchObject({ fullTick: 0, retained: 0 });
  expect(workOf('collector')).toMatchObject({ stored: 3, retained: 0 });
  expect(workOf('vault')).toMatchObject({ retained: 1 });
});

async function planOf(options: OptimizeOptions) {
  const text = readFileSync(join(root, 'protocols/voting.ir'), 'utf8');
  const result = await optimize({ name: 'voting.ir', text }, options);
  if (result.kind === 'err') throw new Error('voting is optimized');
  return result.value.document;
}

test(
  'no machine is spent on a gain within the error of the model, even under a cap',
  soak,
  async () => {
    const { plan, frontier, cost } = await planOf({ machinesMax: 40 });
    expect(cost.model).toBe('node');
    const fastest = Math.max(...frontier.filter((p) => p.machines <= 40).map((p) => p.throughput));
    const enough = frontier.find(
      ({ throughput }) => throughput * (1 + nodeModel.tolerance) >= fastest,
    );
    expect(plan.machines).toBe(enough?.machines);
  },
);

test('the plan for a target is not dominated by a point of its front', soak, async () => {
  const { frontier } = await planOf({});
  const [slower, faster] = frontier.slice(-2);
  const { plan } = await planOf({ target: (slower?.throughput ?? 0) * 1.001 });
  expect([plan.machines, plan.predicted.throughput]).toEqual([
    faster?.machines,
    faster?.throughput,
  ]);
});
