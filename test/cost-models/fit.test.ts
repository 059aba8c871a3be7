/** Tests the fit of the `throughput` cost model, on the published data and on synthetic plans. */

import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { compareWithPublished } from '../../bench/cost-model/comparison.ts';
import { fitCosts, type PlanLoad } from '../../bench/cost-model/fit.ts';
import { loadOf } from '../../bench/cost-model/plan-load.ts';
import { readLoads, readPublished } from '../../bench/cost-model/published.ts';
import { costRange, gainRange } from '../../bench/cost-model/ranges.ts';
import { publishedModel } from '../../cost-models/index.ts';
import { mapWork, NO_WORK, type Work, workTerms } from '../../src/optimizer/extract/cost-model.ts';
import { soak } from '../support/tiers.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const loads = readLoads(root);
const rows = compareWithPublished(loads, publishedModel.work);

test('fitting the stored loads reproduces the shipped costs', () => {
  const fitted = fitCosts(loads).costs;
  for (const term of workTerms) {
    expect(fitted[term], term).toBeCloseTo(publishedModel.work[term], 2);
  }
});

test('predictions for the fitted plans lie within the rounding of the published throughputs', () => {
  expect(fitCosts(loads).slack).toBe(0);
  const bounds = loads.flatMap(({ name, between }) =>
    between === null ? [] : [{ name, between }],
  );
  expect(bounds).toHaveLength(6);
  for (const { name, between } of bounds) {
    const predicted = rows.find((row) => row.name === name)?.predicted;
    // The shipped costs are rounded to four significant digits.
    expect(predicted, name).toBeGreaterThan(between[0] * 0.999);
    expect(predicted, name).toBeLessThan(between[1] * 1.001);
  }
});

test('the predicted speedup of every held-out plan is within 25 % of the published one', () => {
  const checked = rows.filter((row) => row.use === 'check');
  expect(checked.map((row) => row.name)).toEqual([
    'voting, 26 machines',
    '2PC, 46 machines',
    'ScalablePaxos, 20 machines',
    'ScalablePaxos, 29 machines',
    'CompPaxos, 20 machines',
  ]);
  for (const { name, predictedRatio, publishedRatio } of checked) {
    expect(predictedRatio / publishedRatio, name).toBeLessThan(1.25);
    expect(predictedRatio / publishedRatio, name).toBeGreaterThan(0.75);
  }
});

test('the stored loads match the published plans', () => {
  const { plans } = readPublished(root);
  expect(loads.map((load) => load.name)).toEqual(plans.map((plan) => plan.name));
  for (const plan of plans.filter((each) => each.protocol === 'voting')) {
    expect(loadOf(root, plan)).toEqual(loads.find((load) => load.name === plan.name));
  }
});

test('the fit recovers throughputs that were generated from known costs', soak, () => {
  const truth = mapWork((term) => ({ wake: 4, send: 0.5, fact: 0.25, held: 6 })[String(term)] ?? 0);
  const plans = loads.map((plan): PlanLoad => {
    const times = plan.roles.map(({ work }) =>
      workTerms.reduce((sum, term) => sum + work[term] * truth[term], 0),
    );
    const commandsPerSecond = 1e6 / Math.max(...times);
    return { ...plan, commandsPerSecond, between: [commandsPerSecond, commandsPerSecond] };
  });
  // Six data points do not determine ten costs, so held-out plans match only approximately.
  for (const { name, use, predicted, published } of compareWithPublished(
    plans,
    fitCosts(plans).costs,
  )) {
    const most = use === 'fit' ? 0.02 : 0.2;
    expect(Math.abs(predicted / published - 1), name).toBeLessThan(most);
  }
});

function plan(name: string, between: readonly [number, number], roles: readonly Work[]): PlanLoad {
  const commandsPerSecond = (between[0] + between[1]) / 2;
  const named = roles.map((work, at) => ({ role: `${name}${at}`, work }));
  return { name, protocol: 'p', use: 'fit', machines: 1, commandsPerSecond, between, roles: named };
}

const messages = (receive: number, send: number): Work => ({ ...NO_WORK, receive, send });

test('ranges cover all costs that satisfy the bounds', () => {
  // One receive and one send together take 2 to 4 µs, and a receive alone takes at least 1 µs.
  const both = plan('both', [250_000, 500_000], [messages(1, 1)]);
  const one = plan('one', [250_000, 1_000_000], [messages(1, 0)]);
  const { regions, slack } = fitCosts([both, one]);
  expect(slack).toBe(0);
  expect(costRange(regions, 'receive').min).toBeCloseTo(1, 6);
  expect(costRange(regions, 'receive').max).toBeCloseTo(4, 6);
  expect(costRange(regions, 'send').min).toBeCloseTo(0, 6);
  expect(costRange(regions, 'send').max).toBeCloseTo(3, 6);
  expect(costRange(regions, 'wake').max).toBe(Number.POSITIVE_INFINITY);
  const { min, max } = gainRange(regions, both.roles, one.roles);
  expect(min).toBeCloseTo(1, 4);
  expect(max).toBeCloseTo(4, 4);
});

test('the fit keeps one region for each role that could be the bottleneck', () => {
  const either = plan('either', [500_000, 500_000], [messages(1, 0), messages(0, 1)]);
  const { regions } = fitCosts([either]);
  expect(regions).toHaveLength(2);
  for (const term of ['receive', 'send'] as const) {
    expect(costRange(regions, term)).toEqual({ min: 0, max: expect.closeTo(2, 6) });
  }
});

test('infeasible bounds are widened until some costs satisfy them', () => {
  const slow = plan('slow', [100_000, 100_000], [messages(1, 0)]);
  const fast = plan('fast', [110_000, 110_000], [messages(1, 0)]);
  const { slack, costs } = fitCosts([slow, fast]);
  expect(slack).toBeGreaterThan(0.04);
  expect(slack).toBeLessThan(0.1);
  expect(costs.receive).toBeGreaterThan(9);
  expect(costs.receive).toBeLessThan(10);
});
