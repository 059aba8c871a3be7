/**
 * Calibrates the `processes` cost model against this project's runtime.
 *
 *     npx tsx bench/cost-model/calibrate-processes.ts [--only NAMES] [--repeats N] [--seconds N]
 *
 * The script measures programs and their plans with `optimize bench --mode capped`, which takes
 * about ten minutes. It writes `cost-models/calibration/processes.json` and
 * `cost-models/processes.json`, and prints measured and predicted speedups. Programs whose `use` is
 * `check` are held out of the fit.
 *
 * `--only quota,kvs` measures these two again and keeps the other measurements. `--only none` only
 * repeats the fit.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { throughputModel } from '../../cost-models/index.ts';
import { invariant } from '../../src/base/assert.ts';
import { type CostModel, mapWork, type Work } from '../../src/extract/cost-model.ts';
import { writeCostModel } from '../../src/extract/cost-model-file.ts';
import type { NodeMetrics } from '../../src/measure/window.ts';
import type { PlanDocument } from '../../src/plan/document.ts';
import { loadProgram } from '../../src/syntax/load.ts';
import {
  fitProcessCosts,
  gainsOf,
  type MeasuredProgram,
  measurementsFile,
  type ProcessTime,
  readMeasured,
  rmsError,
} from './fit-processes.ts';
import { workOfProgram } from './plan-load.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * `chain` and `2pc-recovery` are omitted because their time per command grows with history. `abd`
 * and `corfu` are omitted because their clients retry so often in a capped run that the load
 * differs from the declared workload.
 */
const cases = [
  { program: 'kvs', machines: 3, use: 'fit' },
  { program: 'quota', machines: 10, use: 'fit' },
  { program: 'verified-kvs', machines: 11, use: 'fit' },
  { program: 'blob-store', machines: 13, use: 'fit' },
  { program: 'voting', machines: 10, use: 'check' },
  { program: '2pc', machines: 15, use: 'check' },
  { program: 'paxos', machines: 10, use: 'check' },
] as const;

/** The fields that this script reads from the output of `bench --json`. */
interface BenchSide {
  readonly machines: number;
  readonly measured: { readonly throughput: number; readonly nodes: readonly NodeMetrics[] };
}

function main(): void {
  const { values: flags } = parseArgs({
    options: {
      only: { type: 'string', default: cases.map(({ program }) => program).join() },
      repeats: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '3' },
    },
  });
  const only = flags.only.split(',');
  for (const each of cases.filter(({ program }) => only.includes(program))) {
    record(measure(each, flags));
  }
  const programs = readMeasured(root);
  const costs = fitProcessCosts(programs);
  const work = mapWork((term) => Number(costs[term].toPrecision(3)));
  const gains = gainsOf(programs, work);
  const tolerance = Number(rmsError(gains.filter(({ use }) => use === 'fit')).toFixed(2));
  writeFileSync(join(root, 'cost-models/processes.json'), writeCostModel(modelOf(work, tolerance)));
  for (const { program, use, measured, predicted } of gains) {
    const off = Math.round((measured / predicted - 1) * 100);
    console.log(
      `${program.padEnd(14)} ${use.padEnd(6)} measured ${measured.toFixed(2)}x, predicted ${predicted.toFixed(2)}x, ${off} % off`,
    );
  }
  const { wake, send, sync } = work;
  console.log(`wake ${wake} µs, send ${send} µs, sync ${sync} µs`);
}

/** Saves a measurement immediately, so that a later failure loses only the program in progress. */
function record(measured: MeasuredProgram): void {
  const before = existsSync(measurementsFile(root)) ? readMeasured(root) : [];
  const programs = cases.flatMap(({ program }) =>
    program === measured.program ? [measured] : before.filter((each) => each.program === program),
  );
  const text = JSON.stringify(
    { source: 'npx tsx bench/cost-model/calibrate-processes.ts', programs },
    null,
    2,
  );
  writeFileSync(measurementsFile(root), `${text}\n`);
}

function measure(
  { program, machines, use }: (typeof cases)[number],
  flags: { readonly repeats: string; readonly seconds: string },
): MeasuredProgram {
  const folder = mkdtempSync(join(tmpdir(), 'compart-bench-'));
  try {
    const plan = join(folder, 'plan.json');
    run(['optimize', `${program}.ir`, '--machines', `${machines}`, '--no-save', '--out', plan]);
    const window = ['--repeats', flags.repeats, '--duration', flags.seconds, '--warmup', '1'];
    const output = ['--folder', join(folder, 'bench'), '--json', '--model', 'throughput'];
    const { original, optimized } = JSON.parse(
      run(['bench', plan, '--mode', 'capped', ...window, ...output]),
    ) as { readonly original: BenchSide; readonly optimized: BenchSide };
    const document = JSON.parse(readFileSync(plan, 'utf8')) as PlanDocument;
    const { text, parameters } = document.program;
    return {
      program,
      use,
      machines: { original: original.machines, optimized: optimized.machines },
      throughput: {
        original: Math.round(original.measured.throughput),
        optimized: Math.round(optimized.measured.throughput),
      },
      roles: {
        original: timesOf(original, text, parameters),
        optimized: timesOf(optimized, document.ir, {}),
      },
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Runs the command line with `argv` and returns its standard output. */
function run(argv: readonly string[]): string {
  const main = join(root, 'src/cli/main.ts');
  const child = spawnSync(process.execPath, ['--import', 'tsx', main, ...argv], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  invariant(child.status === 0, `\`optimize ${argv.join(' ')}\` exits with status 0`);
  return child.stdout;
}

function timesOf(
  { measured }: BenchSide,
  text: string,
  set: Readonly<Record<string, number>>,
): readonly ProcessTime[] {
  const loaded = loadProgram({ name: 'measured.ir', text }, { set });
  invariant(loaded.kind === 'ok', 'the measured program is valid');
  return workOfProgram(loaded.value.program).map(({ role, work }) => {
    const roleNodes = measured.nodes.filter((node) => node.role === role);
    const milliseconds = Math.max(...roleNodes.map(({ cpuMsPerCommand }) => cpuMsPerCommand));
    return { role, work, microseconds: Number((milliseconds * 1000).toFixed(1)) };
  });
}

function modelOf(work: Work, tolerance: number): CostModel {
  const training = cases.filter(({ use }) => use === 'fit');
  const fitted = training.map(({ program }) => `${program}.ir`).join(', ');
  return {
    name: 'processes',
    machine:
      'processes of `optimize run` on one machine with 2 cores, each capped to a tenth of a core; Node 20',
    work,
    latency: { hopMs: 0.03, jitterMs: 0.01, syncMs: 3.9 },
    dollarsPerMachineHour: throughputModel.dollarsPerMachineHour,
    tolerance,
    provenance: {
      work: `microseconds; fitted by \`npx tsx bench/cost-model/calibrate-processes.ts\` to the CPU time of the processes of ${fitted} (calibration/processes.json); ratios are reliable, but absolute times varied threefold on the same machine`,
      latency:
        'milliseconds; a single client of kvs.ir saw a median latency of 0.068 ms (two hops and 0.01 ms of work) and a 90th percentile of 0.094 ms; syncMs is the median latency of fdatasync on the same machine',
      dollarsPerMachineHour: 'the price in the model `throughput`',
      tolerance:
        'a fraction; the root-mean-square relative error of the predicted speedups of the fitted programs',
    },
  };
}

main();
