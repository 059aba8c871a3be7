/** `optimize --measure` lets a benchmark choose among the best plans. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { fastestOf, otherSizes } from '../../../src/tools/cli/measured-job.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run, runProcess } from './support.ts';

test.each([
  [['--cost', 'latency'], '--cost latency'],
  [['--target', '1000'], '--target'],
])('%j is a usage error and starts nothing', async (flags, named) => {
  const { status, out, err } = await run('voting.ir', '--measure', ...flags);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(`cannot be used with ${named}`);
});

test('the other candidates are the fastest plans within the limit', async () => {
  freshFolder();
  const { out } = await run('voting.ir', '--machines', '8', '--json', '--no-save');
  const document: PlanDocument = JSON.parse(out);
  const larger = document.frontier.map(({ machines }) => machines).filter((each) => each > 4);
  const expected = larger.filter((each) => each <= 8 && each !== document.plan.machines).reverse();
  expect(expected.length).toBeGreaterThan(1);
  expect(otherSizes(document, 10)).toEqual(expected);
  expect(otherSizes(document, 1)).toEqual(expected.slice(0, 1));
});

test('the measured gain decides, and only among plans that are shown to be faster', () => {
  const plans = [
    { machines: 9, predictedGain: 5, gain: 1.5, verdict: 'faster' },
    { machines: 8, predictedGain: 4, gain: 2, verdict: 'faster' },
    { machines: 7, predictedGain: 3, gain: 3, verdict: 'inconclusive' },
  ] as const;
  expect(fastestOf(plans, { mayKeepOriginal: true })?.machines).toBe(8);
  expect(fastestOf(plans.slice(2), { mayKeepOriginal: true })).toBeNull();
  expect(fastestOf(plans.slice(2), { mayKeepOriginal: false })?.machines).toBe(7);
});

test('the plan that is written is the one that the benchmark chose', soak, async () => {
  freshFolder();
  const flags = ['--machines', '7', '--measure', '--out', 'plan.json'];
  const { status, out } = await runProcess(['voting.ir', ...flags]);
  expect(status).toBe(0);
  expectOneScreen(out, /measured/);
  const {
    measured = [],
    plan,
    original,
    cost,
  }: PlanDocument = JSON.parse(readFileSync('plan.json', 'utf8'));
  expect(measured.length).toBeGreaterThan(1);
  const fastest = fastestOf(measured, { mayKeepOriginal: true });
  expect(plan.machines).toBe(fastest?.machines ?? original.machines);
  expect(measured.find(({ isChosen }) => isChosen) ?? null).toBe(fastest);
  expect(cost.machinesMax).toBe(7);
  expect((await run('prove', 'plan.json')).status).toBe(0);
});
