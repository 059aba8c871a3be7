/** Runs `optimize bench` on the shipped protocols, and tabulates predicted beside measured gains. */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nodeModel } from '../../cost-models/index.ts';
import { percent } from '../../src/base/figures.ts';
import type { PlanDocument } from '../../src/language/plan/document.ts';
import type { BenchDocument, BenchSide } from '../../src/service/measure/bench-document.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const costly = join(root, 'test/cases/scaling/costly-functions');

/** A program, and the flags of `optimize` for it. */
type Case = readonly [file: string, ...flags: string[]];

/** The default plan of every shipped protocol. */
export function measuredDefaults(): Promise<string> {
  const files = ['protocols', 'protocols/calm'].flatMap((folder) =>
    readdirSync(join(root, folder)).filter((file) => file.endsWith('.ir')),
  );
  // vr.ir has only a log, so it gets a service.
  const overVr: Case = [
    join(root, 'test/cases/services/accounts.ir'),
    '--tolerate',
    '1',
    '--log',
    'vr',
  ];
  return measuredTable(files.map((file) => (file === 'vr.ir' ? overVr : [file])));
}

/** Plans with client routes, or with expensive functions. */
export function measuredLarger(): Promise<string> {
  return measuredTable([
    ['kvs.ir', '--machines', '8', '--route-clients'],
    [`${costly}.ir`, '--machines', '3', '--functions', `${costly}.mjs`],
  ]);
}

/** The last-writer-wins store with uniform keys, and with one hot key. */
export function measuredReplicas(): Promise<string> {
  const flags = ['--machines', '8', '--route-clients'];
  return measuredTable([
    ['kvs-lww.ir', ...flags],
    // The default plan leaves one machine unused, and this target needs all eight.
    ['kvs-lww.ir', ...flags, '--target', '3500000'],
    ['kvs-lww-hot.ir', ...flags],
  ]);
}

/** Paxos and its plan beside other systems. It needs Go. */
export function measuredPeers(): Promise<string> {
  return outputOf('bench/peers.ts');
}

/** Paxos beside one of the references of `bench/references.ts`. */
export function measuredReference(name: string): Promise<string> {
  return outputOf('bench/references.ts', name);
}

export async function outputOf(script: string, ...args: readonly string[]): Promise<string> {
  const argv = [...process.execArgv, join(root, script), ...args];
  return execFileSync(process.execPath, argv, { cwd: root, encoding: 'utf8' }).trimEnd();
}

/** An unchanged program runs against itself, only to measure its rate. */
const briefly = ['--repeats', '3', '--duration', '2', '--warmup', '7'];

async function measuredTable(cases: readonly Case[]): Promise<string> {
  const gains = ['Predicted', 'Measured', 'Error', '95 % interval', 'Verdict'];
  const rates = ['Original: predicted, measured', 'Plan: the same'];
  const lines = [headerLines(['Program', 'Machines', ...gains, ...rates])];
  const rows: Row[] = [];
  for (const each of cases) {
    const row = measure(each);
    rows.push(row);
    lines.push(tableLine(row.cells));
    console.error(lines.at(-1));
  }
  const ofGains = rows.flatMap(({ ratio }) => (ratio ? [ratio.predicted / ratio.capacity] : []));
  const sides = rows.flatMap((row) => row.sides);
  const ofRates = sides.map(({ predicted, measured }) => predicted.throughput / measured.capacity);
  return [
    ...lines,
    '',
    errorSentence('gains', ofGains),
    `The optimizer recommends no plan that gains less than ${Math.round(100 * nodeModel.tolerance)} %.`,
    errorSentence('rates', ofRates),
    `The machine had ${availableParallelism()} cores and Node ${process.version}.`,
  ].join('\n');
}

/** Each quotient is a predicted figure over the measured one. */
function errorSentence(figures: string, quotients: readonly number[]): string {
  const errors = quotients.map((quotient) => 100 * Math.abs(quotient - 1));
  const [typical, largest] = [median(errors), Math.max(...errors)].map(Math.round);
  return `The median error of the ${errors.length} predicted ${figures} is ${typical} %, and the largest is ${largest} %.`;
}

interface Row {
  readonly cells: readonly string[];
  /** The deployments that were measured. */
  readonly sides: readonly BenchSide[];
  /** Absent if the program is unchanged, or if the run failed. */
  readonly ratio?: BenchDocument['ratio'];
}

function measure([file, ...flags]: Case): Row {
  const cwd = mkdtempSync(join(tmpdir(), 'compart-'));
  const run = (...argv: readonly string[]) =>
    spawnSync(process.execPath, [join(root, 'dist/src/tools/cli/main.js'), ...argv], {
      cwd,
      encoding: 'utf8',
    });
  const functionsAt = flags.includes('--functions') ? flags.indexOf('--functions') : flags.length;
  const label = `\`${[basename(file), ...flags.slice(0, functionsAt)].join(' ')}\``;
  try {
    const search = run(file, ...flags, '--out', 'plan.json');
    // A missed target also writes the original, which would pass for an unchanged program.
    if (search.status !== 0) throw new Error(`${label}: ${search.stdout}${search.stderr}`);
    const plan: PlanDocument = JSON.parse(readFileSync(join(cwd, 'plan.json'), 'utf8'));
    const isUnchanged = plan.trace.length === 0;
    const head = [label, `${plan.original.machines} to ${plan.plan.machines}`];
    const settings = [...flags.slice(functionsAt), ...(isUnchanged ? briefly : [])];
    const { status, stdout } = run('bench', 'plan.json', ...settings, '--json');
    const noGain = ['', '', '', ''];
    if (status !== 0)
      return { cells: [...head, ...noGain, `exit status ${status}`, '', ''], sides: [] };
    const { ratio, verdict, original, optimized }: BenchDocument = JSON.parse(stdout);
    if (isUnchanged) {
      return { cells: [...head, ...noGain, 'unchanged', ratesOf(original), ''], sides: [original] };
    }
    const gains = [ratio.predicted, ratio.capacity].map((each) => `${each.toFixed(2)}x`);
    const error = percent(ratio.capacity, ratio.predicted);
    const interval = ratio.interval?.map((bound) => bound.toFixed(2)).join(' to ') ?? '';
    const sides = [original, optimized];
    return {
      cells: [...head, ...gains, error, interval, verdict, ...sides.map(ratesOf)],
      sides,
      ratio,
    };
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

function ratesOf({ predicted, measured }: BenchSide): string {
  const thousands = (rate: number): number => Number((rate / 1000).toPrecision(3));
  return `${thousands(predicted.throughput)}, ${thousands(measured.capacity)} k/s`;
}
