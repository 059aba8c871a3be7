/**
 * Checks the method of `optimize bench` against two independent ones.
 *
 *     npx tsx bench/capacity/validate.ts cgroups PLAN.json [FUNCTIONS.mjs]
 *     npx tsx bench/capacity/validate.ts cores PLAN.json [FUNCTIONS.mjs]
 *
 * The original and the plan each run twice, in alternating windows. One copy throttles itself as in
 * `bench`. With `cgroups`, the kernel enforces the same share on the other copy, which needs root.
 * With `cores`, the other copy is not limited at all, which is only valid if the machine has a core
 * for each of its busy processes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { at } from '../../src/base/assert.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { measureCapacity, type Trial } from '../../src/service/measure/capacity.ts';
import { estimateRatio } from '../../src/service/measure/statistics.ts';
import type { SystemUnderTest } from '../../src/service/measure/system-under-test.ts';
import { importFunctions } from '../../src/service/runtime/functions-file.ts';
import { defaultDeploymentOptions } from '../../src/service/runtime/supervisor/deployment-options.ts';
import { localHost } from '../../src/tools/cli/terminal/measurement-host.ts';
import { headerLines, tableLine } from '../markdown-table.ts';
import { openGroups } from './cgroups.ts';

const [reference, planFile, functionsArgument] = process.argv.slice(2);
if ((reference !== 'cgroups' && reference !== 'cores') || planFile === undefined) {
  throw new Error('usage: validate.ts cgroups|cores PLAN.json [FUNCTIONS.mjs]');
}
const plan = JSON.parse(readFileSync(planFile, 'utf8'));
const sides = Object.entries<string>({ original: plan.program.text, plan: plan.ir });
const programs = sides.flatMap(([side, text]) => {
  const loaded = loadProgram({ name: `${side}.ir`, text }, { set: plan.program.parameters });
  if (loaded.kind === 'err') throw new Error(`the ${side} does not load`);
  return [side, `${side} reference`].map((name) => [name, loaded.value.program] as const);
});

const groups = reference === 'cgroups' ? openGroups(`compart-validate-${process.pid}`) : null;
if (groups?.kind === 'err') throw new Error(groups.error);

function limit({ name, supervisor }: SystemUnderTest, share: number): number | null {
  if (!name.endsWith('reference')) return null;
  if (groups?.kind !== 'ok') return 1;
  for (const { pid } of supervisor.nodes) if (pid !== null) groups.value.limit([pid], share);
  return share;
}

const folder = mkdtempSync(join(tmpdir(), 'compart-validate-'));
const functionsFile = functionsArgument === undefined ? null : resolve(functionsArgument);
const functions = await importFunctions(functionsFile);
const settings = {
  // A small share, as a plan with many processes would get.
  share: reference === 'cores' ? 0.15 : null,
  clients: null,
  warmupMs: 10_000,
  windowMs: 2_000,
  rounds: 5,
  budgetMs: Number.POSITIVE_INFINITY,
  measuresLatency: false,
  deployment: { ...defaultDeploymentOptions, folder, functions, functionsFile },
};
try {
  const host = localHost(new AbortController().signal, (step) => console.error(step));
  const { trials, share } = await measureCapacity(new Map(programs), settings, { ...host, limit });
  const capacities = (index: number): readonly number[] => {
    const { windows }: Trial = at(trials, index);
    const scale = index % 2 === 1 && reference === 'cores' ? 1 : share;
    return windows.map(({ throughput }) => throughput / scale);
  };
  console.log(headerLines(['Side', 'Throttled', `With ${reference}`, 'Ratio', '95 % interval']));
  for (const [index, [side]] of sides.entries()) {
    const [own, other] = [capacities(2 * index), capacities(2 * index + 1)];
    const { mean, interval } = estimateRatio(own.map((each, round) => each / at(other, round)));
    const rates = [own, other].map((each) => `${Math.round(estimateRatio(each).mean)} /s`);
    const bounds = interval?.map((bound) => bound.toFixed(2)).join(' to ') ?? '';
    console.log(tableLine([side, ...rates, mean.toFixed(2), bounds]));
  }
  console.log(`Every process had ${(100 * share).toFixed(0)} % of a core.`);
} finally {
  if (groups?.kind === 'ok') groups.value.remove();
  rmSync(folder, { recursive: true, force: true });
}
