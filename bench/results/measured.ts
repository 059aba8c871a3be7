/** Runs `optimize bench` on the shipped protocols, and tabulates predicted beside measured gains. */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PlanDocument } from '../../src/language/plan/document.ts';
import type { BenchDocument, BenchSide } from '../../src/service/measure/bench-document.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const costly = join(root, 'test/cases/scaling/costly-functions');

/** A program, and the flags of `optimize` for it. */
type Case = readonly [file: string, ...flags: string[]];

/** The default plan of every shipped protocol. */
export function measuredDefaults(): Promise<string> {
  const files = readdirSync(join(root, 'protocols')).filter((file) => file.endsWith('.ir'));
  // vr.ir has only a log, and so no service to measure.
  return measuredTable(files.filter((file) => file !== 'vr.ir').map((file) => [file]));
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
    ['kvs-lww.ir', ...flags, '--target', '5000000'],
    ['kvs-lww-hot.ir', ...flags],
  ]);
}

/** Paxos and its plan beside other systems. It needs Go. */
export async function measuredPeers(): Promise<string> {
  const argv = [...process.execArgv, join(root, 'bench/peers.ts')];
  return execFileSync(process.execPath, argv, { cwd: root, encoding: 'utf8' }).trimEnd();
}

async function measuredTable(cases: readonly Case[]): Promise<string> {
  const header = ['Program', 'Machines', 'Predicted', 'Measured', '95 % interval', 'Verdict'];
  const lines = [headerLines([...header, 'Original: predicted, measured', 'Plan: the same'])];
  for (const each of cases) {
    lines.push(tableLine(rowOf(each)));
    console.error(lines.at(-1));
  }
  const date = new Date().toISOString().slice(0, 10);
  const footer = `Measured on ${date} with ${availableParallelism()} cores and Node ${process.version}.`;
  return [...lines, '', footer].join('\n');
}

function rowOf([file, ...flags]: Case): readonly string[] {
  const cwd = mkdtempSync(join(tmpdir(), 'compart-'));
  const run = (...argv: readonly string[]) =>
    spawnSync(process.execPath, [join(root, 'dist/src/tools/cli/main.js'), ...argv], {
      cwd,
      encoding: 'utf8',
    });
  const functionsAt = flags.includes('--functions') ? flags.indexOf('--functions') : flags.length;
  const label = `\`${[basename(file), ...flags.slice(0, functionsAt)].join(' ')}\``;
  try {
    run(file, ...flags, '--out', 'plan.json');
    const plan: PlanDocument = JSON.parse(readFileSync(join(cwd, 'plan.json'), 'utf8'));
    const machines = `${plan.original.machines} to ${plan.plan.machines}`;
    if (plan.trace.length === 0) return [label, machines, '1.00x', '', '', 'unchanged', '', ''];
    const { status, stdout } = run('bench', 'plan.json', ...flags.slice(functionsAt), '--json');
    if (status !== 0) return [label, machines, '', '', '', `exit status ${status}`, '', ''];
    const { ratio, verdict, original, optimized }: BenchDocument = JSON.parse(stdout);
    const gains = [ratio.predicted, ratio.capacity].map((each) => `${each.toFixed(2)}x`);
    const interval = ratio.interval?.map((bound) => bound.toFixed(2)).join(' to ') ?? '';
    return [label, machines, ...gains, interval, verdict, rates(original), rates(optimized)];
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

function rates({ predicted, measured }: BenchSide): string {
  const thousands = (rate: number): number => Number((rate / 1000).toPrecision(3));
  return `${thousands(predicted.throughput)}, ${thousands(measured.capacity)} k/s`;
}
