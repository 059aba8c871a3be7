/** Measures two deployments, which take turns under load (docs/explanations/bench.md). */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defined } from '../src/base/assert.ts';
import { ok } from '../src/base/result.ts';
import type { Program } from '../src/language/ir/program.ts';
import { type CapacitySettings, measureCapacity } from '../src/service/measure/capacity.ts';
import { type Comparison, compare, type Measured } from '../src/service/measure/comparison.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../src/service/runtime/supervisor/deployment-options.ts';
import { loadBounded } from '../src/tools/api/load.ts';
import { readPlanOrProgram } from '../src/tools/cli/input/read-plan.ts';
import { localHost } from '../src/tools/cli/terminal/measurement-host.ts';
import { times } from './markdown-table.ts';
import { startRecording } from './results/data.ts';

/** Reads a program, or the rewritten program of a plan. Throws if that fails. */
export async function programIn(file: string): Promise<Program> {
  const read = await readPlanOrProgram(file, {});
  if (read.kind === 'err') throw new Error(`${file} cannot be read`);
  const loaded =
    read.value.kind === 'plan' ? ok(read.value.plan) : loadBounded(read.value.source, {});
  if (loaded.kind === 'err') throw new Error(`${file} has errors`);
  return loaded.value.program;
}

/**
 * `sides` has the options of the two deployments, by name. The result calls the first `original`
 * and the second `optimized`. Both run `program`, unless `others` has one under their name. The
 * flags `seconds` and `warmup` are in seconds.
 */
export async function compareSides(
  program: Program,
  sides: Readonly<Record<string, Partial<DeploymentOptions>>>,
  flags: Readonly<Record<'rounds' | 'seconds' | 'warmup', string>>,
  others: Readonly<Record<string, Program>> = {},
): Promise<Comparison> {
  const folder = mkdtempSync(join(tmpdir(), 'compart-sides-'));
  const settings: CapacitySettings = {
    share: null,
    clients: null,
    warmupMs: 1000 * Number(flags.warmup),
    windowMs: 1000 * Number(flags.seconds),
    rounds: Number(flags.rounds),
    budgetMs: 220_000,
    measuresLatency: false,
    deployment: { ...defaultDeploymentOptions, folder },
    overrides: (name) => defined(sides[name], 'a side'),
  };
  const host = localHost(new AbortController().signal, () => undefined);
  const programs = new Map(Object.keys(sides).map((name) => [name, others[name] ?? program]));
  const run = await measureCapacity(programs, settings, host);
  rmSync(folder, { recursive: true });
  return defined(compare(run, host.cores), 'a round is complete');
}

/** Records the subject's capacity over the reference's, and then the figures of each side. */
export function recordComparison(
  experiment: string,
  { reference, subject }: Readonly<Record<'reference' | 'subject', string>>,
  { ratio, sides, obstacles, notes }: Comparison,
): void {
  const record = startRecording(experiment);
  const recordSide = (name: string, side: Measured): void =>
    record({
      Side: name,
      'Commands/s': side.rounds.map(({ throughput }) => Math.round(throughput)),
      Bottleneck: side.bottleneck,
      'Total CPU in µs per command': 1000 * side.cpuMsPerCommand,
    });
  record({
    Subject: subject,
    Reference: reference,
    Capacity: times(ratio.capacity),
    '95 % interval': ratio.interval?.map(times).join('–') ?? 'none',
    'On shared cores': times(ratio.throughput),
  });
  recordSide(reference, sides.original);
  recordSide(subject, sides.optimized);
  for (const text of [...obstacles, ...notes]) {
    record({
      Note: text.replace('the plan', 'the subject').replace('the original', 'the reference'),
    });
  }
}
