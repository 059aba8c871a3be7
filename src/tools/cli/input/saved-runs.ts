/**
 * Saves optimizer runs under `.compart/runs/<time>-<plan>/` and finds the latest one. A run is
 * written to a temporary folder and then renamed, so it is never seen half written.
 */

import { readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jsonText } from '../../../base/json-document.ts';
import { by, compareStrings, inOrder, sorted } from '../../../base/order.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { writePlan } from '../../../language/plan/codec.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import type { Optimized } from '../../../optimizer/optimize.ts';
import { engineName } from '../../../proof/smt/z3-thread.ts';
import { makeFolder } from '../../../service/runtime/make-folder.ts';
import { attempt } from '../../api/import-files.ts';
import { answeredIn, scriptFiles } from '../../api/proofs.ts';
import { describeSystemError } from '../system-error.ts';
import { exists } from './files.ts';

export const runsFolder: string = join('.compart', 'runs');
export const benchFolder: string = join('.compart', 'bench');

/** The maximum number of runs of one plan that can be saved within one second. */
const namesMax = 1000;

export interface RunRecord {
  readonly document: PlanDocument;
  readonly optimized: Optimized;
  /** The plan's six-digit hash. */
  readonly name: string;
  readonly argv: readonly string[];
  readonly exitStatus: number;
  /** The texts of `egraph.json` and `explorer.html`. */
  readonly egraph: string;
  readonly page: string;
}

/** Returns the run's folder, or the reason why it could not be written. */
export function saveRun(record: RunRecord): Result<string, string> {
  const started = new Date();
  const time = timestamp(started);
  const temporary = join(runsFolder, `.${time}-${record.name}.${process.pid}`);
  try {
    makeFolder(join(temporary, 'proofs'));
    for (const [file, text] of filesOf(record, started)) writeFileSync(join(temporary, file), text);
    const folder = publish(temporary, join(runsFolder, `${time}-${record.name}`));
    return ok(folder);
  } catch (thrown) {
    // If this fails too, the original error is the one to report.
    attempt(() => rmSync(temporary, { recursive: true, force: true }));
    return err(describeSystemError(thrown));
  }
}

/** Renames the folder into place, adding a suffix if another run has taken the name. */
function publish(temporary: string, folder: string): string {
  for (let number = 1; ; number++) {
    const name = number === 1 ? folder : `${folder}-${number}`;
    try {
      renameSync(temporary, name);
      return name;
    } catch (thrown) {
      if (!exists(name) || number === namesMax) throw thrown;
    }
  }
}

/** Returns the plan file of the newest saved run, or null. Incomplete runs are skipped. */
export function latestPlan(folder: string = runsFolder): string | null {
  const runs = savedRuns(folder).flatMap((run) => {
    const plan = join(folder, run, 'plan.json');
    const savedMs = attempt(() => statSync(plan).mtimeMs);
    return savedMs === undefined ? [] : [{ plan, time: run.slice(0, timeDigits), savedMs }];
  });
  const order = inOrder<(typeof runs)[number]>(
    by(({ time }) => time),
    by(({ savedMs }) => savedMs),
    by(({ plan }) => plan),
  );
  return sorted(runs, order).at(-1)?.plan ?? null;
}

/** Returns the files of this name in the saved runs or benchmarks of a folder, newest first. */
export function savedFiles(folder: string, name: string): readonly string[] {
  const runs = sorted(savedRuns(folder), compareStrings).toReversed();
  return runs.map((run) => join(folder, run, name)).filter(exists);
}

const timeDigits = '20261122T182234Z'.length;

/** Formats a time for the name of a folder, as in `20261122T182234Z`. */
export function timestamp(date: Date = new Date()): string {
  return date.toISOString().replace(/[-:]|\.\d+/g, '');
}

function savedRuns(folder: string): readonly string[] {
  const names = attempt(() => readdirSync(folder)) ?? [];
  return names.filter((name) => /^\d{8}T\d{6}Z-/.test(name));
}

function filesOf(record: RunRecord, started: Date): readonly (readonly [string, string])[] {
  const { document, optimized } = record;
  return [
    ['plan.json', writePlan(document)],
    ['plan.ir', document.ir],
    ['source.ir', document.program.text],
    ['trace.jsonl', traceLines(document)],
    ['egraph.json', record.egraph],
    ['explorer.html', record.page],
    ['run.json', runText(record, started)],
    ...[...scriptFiles(answeredIn(optimized.certificates))].map(
      ([name, text]) => [join('proofs', name), text] as const,
    ),
  ];
}

function traceLines({ trace, declined }: PlanDocument): string {
  const events = [
    ...trace.map((step, at) => ({ event: 'step', step: at + 1, ...step })),
    ...declined.map((each) => ({ event: 'declined', ...each })),
  ];
  return events.map((event) => `${JSON.stringify(event)}\n`).join('');
}

function runText({ document, argv, exitStatus }: RunRecord, started: Date): string {
  const { elapsedMs } = document.search;
  const run = {
    schema: 'compart/run@1',
    argv,
    started: started.toISOString(),
    ...(elapsedMs === undefined ? {} : { elapsedMs }),
    exitStatus,
    seed: document.seed,
    stop: document.search.stop,
    versions: { compart: document.version, node: process.versions.node, solver: engineName() },
  };
  return jsonText(run);
}
