/** Runs the optimizer for the autoscaler, in a child process. */

import { execFile } from 'node:child_process';
import type { PlanDocument } from '../../../../language/plan/document.ts';
import type { AutoscaleOptions } from '../../../../service/manage/autoscale.ts';
import { type Release, type Target, withGroups } from '../../../../service/manage/release.ts';
import { cliEntry } from '../../../api/shipped-folder.ts';
import type { AutoscaleSettings } from './autoscale-flags.ts';
import { targetApart } from './target-apart.ts';

export interface Autoscaling extends Omit<AutoscaleOptions, 'report'> {
  /** Stops the optimizer. */
  readonly abort: () => void;
}

export function autoscalingWith(settings: AutoscaleSettings): Autoscaling {
  const stop = new AbortController();
  const optimize = async (release: Release, throughput: number): Promise<Target> => {
    const room = settings.machines - (2 * release.tolerates + 1);
    const common = [`--machines=${room}`, ...optimizerFlags(release, settings)];
    const smallest = await runOptimizer(
      release,
      [...common, `--target=${Math.ceil(throughput)}`],
      stop.signal,
    );
    const isReached = smallest.plan.predicted.throughput >= throughput;
    const plan = isReached ? smallest : await runOptimizer(release, common, stop.signal);
    const target = await targetApart(plan, release.source.name);
    // A plan may put several nodes on one machine, but the limit counts nodes.
    const fitting = Math.max(1, Math.floor(room / target.release.processes));
    const groups = Math.min(target.groups, fitting);
    return withGroups(target, groups);
  };
  return { utilization: settings.percent / 100, optimize, abort: () => stop.abort() };
}

function optimizerFlags(
  { source, keys }: Release,
  { model, functions, partition }: AutoscaleSettings,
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
