/**
 * Calibrates the `published` cost model against published measurements.
 *
 *     npm run calibrate
 *     npm run calibrate -- BASE.ir PLAN.ir
 *
 * The script simulates each published plan to count the work of its roles, fits unit costs to the
 * base and decoupled plans, and writes `cost-models/calibration/loads.json` and
 * `cost-models/published.json`. It prints predicted and published throughput, with ranges over all
 * costs that fit the data equally well. Given two programs, it also prints the range of the second
 * one's speedup over the first.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type CostModel, mapWork, type Work } from '../../src/optimizer/extract/cost-model.ts';
import { writeCostModel } from '../../src/optimizer/extract/cost-model-file.ts';
import { type ComparisonRow, compareWithPublished } from './comparison.ts';
import { busiestRole, type Fit, fitCosts, fittedTerms, type PlanLoad } from './fit.ts';
import { loadOf, workOfRoles } from './plan-load.ts';
import { readPublished } from './published.ts';
import { costRange, gainRange, type Range } from './ranges.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

function main(files: readonly string[]): void {
  const { source, plans } = readPublished(root);
  const loads = plans.map((plan) => loadOf(root, plan));
  writeFileSync(
    join(root, 'cost-models/calibration/loads.json'),
    `${pairsInLine(JSON.stringify({ source: 'npm run calibrate', plans: loads }, null, 2))}\n`,
  );
  const fit = fitCosts(loads);
  const work = mapWork((term) => Number(fit.costs[term].toPrecision(4)));
  const rows = compareWithPublished(loads, work);
  const model = modelOf(work, source, rows);
  writeFileSync(join(root, 'cost-models/published.json'), writeCostModel(model));
  printPlans(rows, loads, fit);
  printCosts(work, fit);
  const [before, after] = files;
  if (before !== undefined && after !== undefined) printGain(before, after, fit, work);
}

function modelOf(work: Work, source: string, rows: readonly ComparisonRow[]): CostModel {
  const residuals = rows.filter((row) => row.use === 'fit');
  return {
    name: 'published',
    machine: 'n2-standard-4 (4 virtual processors, 16 GB), network round trip 0.22 ms',
    work,
    latency: { hopMs: 0.24, jitterMs: 0.07, syncMs: 3.9 },
    dollarsPerMachineHour: 0.1942,
    tolerance: Number(rmsError(residuals).toFixed(3)),
    spendsWholeCap: true,
    provenance: {
      work: `microseconds; fitted by \`npm run calibrate\` to the base and decoupled plans of calibration/published.json (${source}); prediction errors: ${residuals.map((row) => `${row.name} ${percent(row.predicted / row.published)}`).join(', ')}`,
      latency:
        'milliseconds; the published cost of an extra hop on the critical path is 0.17 to 0.31 ms without load: hopMs is the midpoint and jitterMs the half-width of that range; syncMs is the median latency of fdatasync on a cloud disk (3.9 ms, 99th percentile 19 ms)',
      dollarsPerMachineHour: 'list price of n2-standard-4 on demand in us-central1, November 2026',
      tolerance:
        'a fraction; the root-mean-square relative error of the predictions for the fitted plans',
    },
  };
}

/** Returns the root-mean-square relative error of the predictions. */
function rmsError(rows: readonly ComparisonRow[]): number {
  const squares = rows.reduce((sum, row) => sum + (row.predicted / row.published - 1) ** 2, 0);
  return Math.sqrt(squares / rows.length);
}

function percent(ratio: number): string {
  const off = Math.round((ratio - 1) * 100);
  return `${off < 0 ? '' : '+'}${off} %`;
}

function printPlans(
  rows: readonly ComparisonRow[],
  loads: readonly PlanLoad[],
  { regions }: Fit,
): void {
  for (const [at, row] of rows.entries()) {
    const plan = loads[at]?.roles ?? [];
    const base = loads.find((each) => each.protocol === loads[at]?.protocol)?.roles ?? [];
    const figures = `${Math.round(row.predicted)} of ${row.published}/s`;
    const ratios = `${row.predictedRatio.toFixed(2)}x of ${row.publishedRatio.toFixed(2)}x`;
    const range = formatRange(gainRange(regions, base, plan), 2);
    console.log(
      `${row.name.padEnd(28)} ${figures.padEnd(24)} ${ratios.padEnd(18)} ${range.padEnd(14)} ${row.bottleneck}`,
    );
  }
}

function printCosts(work: Work, { regions, slack }: Fit): void {
  console.log(slack === 0 ? 'all bounds are satisfied' : `bounds widened by ${slack}`);
  for (const term of fittedTerms) {
    const range = formatRange(costRange(regions, term), 4);
    console.log(`${term.padEnd(12)} ${String(work[term]).padEnd(10)} ${range}`);
  }
}

function printGain(before: string, after: string, { regions }: Fit, work: Work): void {
  const whole = { set: {}, outside: [] };
  const [base, plan] = [workOfRoles(before, whole), workOfRoles(after, whole)];
  const time = (roles: PlanLoad['roles']): number => busiestRole({ roles }, work).microseconds;
  const gain = (time(base) / time(plan)).toFixed(2);
  console.log(`${after}: ${gain}x, ${formatRange(gainRange(regions, base, plan), 2)}`);
}

function formatRange({ min, max }: Range, digits: number): string {
  return `${min.toFixed(digits)} to ${max === Number.POSITIVE_INFINITY ? 'any' : max.toFixed(digits)}`;
}

main(process.argv.slice(2));

/**
 * Puts pairs of numbers on one line, as the formatter does, so that a repeated calibration leaves
 * the file unchanged.
 */
function pairsInLine(json: string): string {
  return json.replace(/\[\s+([\d.]+),\s+([\d.]+)\s+\]/g, '[$1, $2]');
}
