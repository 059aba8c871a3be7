/** Obtains the plan that a command works on: reads it, or optimizes the given program. */

import { err, ok, type Result } from '../../../base/result.ts';
import { failureText } from '../../../language/plan/wording.ts';
import { type LoadedPlan, loadPlan } from '../../api/load.ts';
import type { Context } from '../context.ts';
import type { ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, loadFailure, unmet } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { type JobResult, runJob } from '../optimizer-job.ts';
import { defaultJobFlags, type JobFlags, readJob } from '../options/optimizer.ts';
import { noteShipped } from './files.ts';
import { readPlanOrProgram } from './read-plan.ts';

export interface ObtainedPlan {
  readonly plan: LoadedPlan;
  /** The optimizer's result if the input was a program, otherwise null. */
  readonly finished: JobResult | null;
  readonly interrupted: ExitStatus | null;
}

/** The flags that configure optimizing a program. Only `functions` also applies to a plan. */
export type PlanFlags = Pick<
  JobFlags,
  | 'set'
  | 'machines'
  | 'cores'
  | 'functions'
  | 'model'
  | 'routeClients'
  | 'partition'
  | 'target'
  | 'latency'
  | 'zones'
  | 'zoneDelay'
>;

/** Spells the requirements that were given. */
export function requirementWords({
  target,
  latency,
  zones,
  zoneDelay,
}: PlanFlags): readonly string[] {
  const given = Object.entries({ target, latency, zones, 'zone-delay': zoneDelay });
  return given.flatMap(([flag, value]) => (value === undefined ? [] : `--${flag} ${value}`));
}

/** Reads a plan or optimizes a program. `--set` and `--machines` are errors for a plan. */
export async function obtainPlan(
  context: Context,
  file: string,
  flags: PlanFlags,
  defaultModel?: string,
): Promise<Result<ObtainedPlan, Failure>> {
  const { set, machines, cores, functions, model, routeClients = false, partition = true } = flags;
  const { target, latency, zones, zoneDelay } = flags;
  const [requirement] = requirementWords(flags);
  const read = await readPlanOrProgram(file, context.replication);
  if (read.kind === 'err') return read;
  if (read.value.kind === 'plan') {
    const fixed = rejectPlanFlags(file, set, machines);
    if (fixed !== null) return err(fixed);
    if (cores !== undefined) return err(fixedBy(file, 'placement', `--cores ${cores}`));
    if (model !== undefined) return err(fixedBy(file, 'cost model', `--model ${model}`));
    if (routeClients) return err(fixedBy(file, 'routes', '--route-clients'));
    if (requirement !== undefined) return err(fixedBy(file, 'requirements', requirement));
    if (!partition) return err(fixedBy(file, 'groups', '--no-partition'));
    return ok({ plan: read.value.plan, finished: null, interrupted: null });
  }
  if (read.value.isShipped) noteShipped(context.terminal, file);
  const job = await readJob({
    ...defaultJobFlags,
    set,
    routeClients,
    partition,
    machines,
    cores,
    functions,
    target,
    latency,
    zones,
    zoneDelay,
    model: model ?? defaultModel,
    consistency: context.replication.consistency,
  });
  if (job.kind === 'err') return job;
  const { source, consistency } = read.value;
  const finished = await runJob(context, source, { ...job.value, consistency });
  if (finished.kind === 'err') return finished;
  if (requirement !== undefined && !finished.value.optimized.reached) {
    return err(
      unmet(failureText(finished.value.document), '`optimize` with these flags says what to relax'),
    );
  }
  const plan = loadPlan(finished.value.document, file);
  if (plan.kind === 'err') return err(loadFailure(plan.error));
  const { interrupted } = finished.value;
  return ok({ plan: plan.value, finished: finished.value, interrupted });
}

/** Returns an error if `--set` or `--machines` was given for an existing plan, or null. */
export function rejectPlanFlags(
  file: string,
  set: readonly string[],
  machines?: string,
): Failure | null {
  const [first] = set;
  const [name = ''] = first?.split('=') ?? [];
  if (machines !== undefined) return fixedBy(file, 'number of machines', `--machines ${machines}`);
  return first === undefined ? null : fixedBy(file, `\`${name}\``, `--set ${first}`);
}

function fixedBy(file: string, what: string, flag: string): Failure {
  return inputError(commandMessages.report('CF0018', undefined, { file, what, flag }));
}
