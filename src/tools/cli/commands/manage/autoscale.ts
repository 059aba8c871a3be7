/** Reads the flags of autoscaling, and runs the optimizer for it in a child process. */

import { execFile } from 'node:child_process';
import { defaultLimits } from '../../../../base/limits.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import type { PlanDocument } from '../../../../language/plan/document.ts';
import type { AutoscaleOptions } from '../../../../service/manage/autoscale.ts';
import type { Release, Target } from '../../../../service/manage/release.ts';
import { processesOf, withGroups } from '../../../../service/manage/release.ts';
import { loadPlan } from '../../../api/load.ts';
import { cliEntry } from '../../../api/shipped-folder.ts';
import { type Failure, inputError, unusable } from '../../failure.ts';
import { targetOf } from '../../input/target.ts';
import { readModel } from '../../options/optimizer.ts';
import { allParsed, readInteger } from '../../options/values.ts';

export interface AutoscaleFlags {
  /** The utilization in percent, or true for the default. */
  readonly autoscale?: string | true | undefined;
  readonly machines?: string | undefined;
  readonly model?: string | undefined;
  readonly partition?: boolean;
  readonly functions?: string | undefined;
}

export interface Autoscaling extends Omit<AutoscaleOptions, 'report'> {
  /** Stops the optimizer. */
  readonly abort: () => void;
}

/** Resolves with null without `--autoscale`. `first` is the first plan, or the reason why it is fixed. */
export async function readAutoscaling(
  flags: AutoscaleFlags,
  first: Target | string,
): Promise<Result<Autoscaling | null, Failure>> {
  if (flags.autoscale === undefined) return ok(null);
  if (typeof first === 'string')
    return unusable('--autoscale', `the deployment is fixed, because ${first}`);
  if (flags.machines === undefined)
    return unusable('--autoscale', 'it needs a limit, such as --machines 30');
  const parsed = allParsed({
    machines: readInteger(
      '--machines',
      flags.machines,
      processesOf(first),
      defaultLimits.machinesMax,
    ),
    percent: readInteger('--autoscale', flags.autoscale === true ? '60' : flags.autoscale, 1, 100),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const model = await readModel(flags.model ?? 'node');
  if (model.kind === 'err') return model;
  const stop = new AbortController();
  const optimize = async (release: Release, throughput: number): Promise<Target> => {
    const room = parsed.value.machines - (2 * release.tolerates + 1);
    const common = [`--machines=${room}`, ...optimizerFlags(release, flags)];
    const smallest = await runOptimizer(
      release,
      [...common, `--target=${Math.ceil(throughput)}`],
      stop.signal,
    );
    const isReached = smallest.plan.predicted.throughput >= throughput;
    const target = await compile(
      isReached ? smallest : await runOptimizer(release, common, stop.signal),
      release,
    );
    // A plan may put several nodes on one machine, but the limit counts nodes.
    const fitting = Math.max(1, Math.floor(room / target.release.processes));
    const groups = Math.min(target.groups, fitting);
    return withGroups(target, groups);
  };
  return ok({ utilization: parsed.value.percent / 100, optimize, abort: () => stop.abort() });
}

function optimizerFlags(
  { source, keys }: Release,
  { model, functions, partition }: AutoscaleFlags,
): readonly string[] {
  return [
    // The other rules take far longer, and a change of load calls for more groups.
    '--rules=batch/commands,partition/groups,read/markers',
    ...Object.entries(source.parameters).map(([name, value]) => `--set=${name}=${value}`),
    ...(keys === null || partition === false ? ['--no-partition'] : []),
    ...(model === undefined ? [] : [`--model=${model}`]),
    ...(functions === undefined ? [] : [`--functions=${functions}`]),
  ];
}

/** If no plan reaches a target, the optimizer prints the original. */
function runOptimizer(
  { source }: Release,
  flags: readonly string[],
  signal: AbortSignal,
): Promise<PlanDocument> {
  const argv = [cliEntry, '-', '--json', '--no-save', ...flags];
  return new Promise<PlanDocument>((resolve, reject) => {
    const child = execFile(
      process.execPath,
      argv,
      { maxBuffer: 1 << 28, signal, killSignal: 'SIGKILL' },
      (_, out, errors) => {
        if (out.includes('"compart/plan@') && out.endsWith('}\n')) resolve(JSON.parse(out));
        else reject(new Error(`the optimizer has failed: ${errors.slice(-500)}`));
      },
    );
    child.stdin?.on('error', () => undefined).end(source.text);
  });
}

async function compile(document: PlanDocument, { source }: Release): Promise<Target> {
  const plan = loadPlan(
    { ...document, program: { ...document.program, name: source.name } },
    source.name,
  );
  if (plan.kind === 'err')
    throw new Error(`the new plan does not load: ${plan.error.diagnostics[0]?.message}`);
  const target = await targetOf(plan.value);
  if (typeof target === 'string')
    throw new Error(`the new plan cannot be applied, because ${target}`);
  return target;
}
