/** Obtains the plan that a command works on: reads it, or optimizes the given program. */

import { counted } from '../../../base/counted.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { PlanUse } from '../../../language/plan/check-document.ts';
import { failureText, relaxationText, survivalText } from '../../../language/plan/wording.ts';
import { type LoadedPlan, loadPlan } from '../../api/load.ts';
import type { Context } from '../context.ts';
import type { ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, loadFailure, unmet } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { type JobResult, runJob } from '../optimizer-job.ts';
import { type Job, readJob } from '../options/optimizer.ts';
import { type PlanFlags, planningWords } from '../options/planning.ts';
import { readFunctionsFlag } from '../options/values.ts';
import { noteGuarantee, noteShipped, type ProgramText } from './files.ts';
import { type PlanOrProgram, readPlanOrProgram } from './read-plan.ts';

export interface ObtainedPlan {
  readonly plan: LoadedPlan;
  /** The optimizer's result if the input was a program, otherwise null. */
  readonly finished: JobResult | null;
  readonly interrupted: ExitStatus | null;
}

/** Reads a plan or optimizes a program. `--set` and `--machines` are errors for a plan. */
export async function obtainPlan(
  context: Context,
  file: string,
  flags: PlanFlags,
  defaultModel?: string,
): Promise<Result<ObtainedPlan, Failure>> {
  const read = await readPlanOrProgram(file, context.replication);
  return read.kind === 'err' ? read : planOf(context, file, read.value, flags, defaultModel);
}

/** Like `obtainPlan`, for a file that has been read. */
export async function planOf(
  context: Context,
  file: string,
  input: PlanOrProgram,
  flags: PlanFlags,
  defaultModel?: string,
): Promise<Result<ObtainedPlan, Failure>> {
  const { target, latency, zones, model = defaultModel } = flags;
  if (input.kind === 'plan') {
    const fixed = rejectPlanFlags(file, flags);
    if (fixed !== null) return err(fixed);
    const functions = await readFunctionsFlag(flags.functions);
    if (functions.kind === 'err') return err(inputError(...functions.error));
    return ok({ plan: input.plan, finished: null, interrupted: null });
  }
  if (input.isShipped) noteShipped(context.terminal, file);
  // The `--seed` of a simulation or a benchmark must not change the plan that it runs.
  const job = await readJob({ ...flags, model, seed: '0' });
  if (job.kind === 'err') return job;
  const finished = await runRequestedJob(context, input, job.value, flags);
  if (finished.kind === 'err') return finished;
  if ((target ?? latency ?? zones) !== undefined && !finished.value.optimized.reached) {
    return err(noPlan(finished.value));
  }
  const plan = loadPlan(finished.value.document, file);
  if (plan.kind === 'err') return err(loadFailure(plan.error));
  const { interrupted } = finished.value;
  return ok({ plan: plan.value, finished: finished.value, interrupted });
}

/** Runs the optimizer. Only `--measure` loads the runtime. */
export async function runRequestedJob(
  context: Context,
  text: ProgramText,
  job: Job,
  { measure, functions }: PlanFlags,
): Promise<Result<JobResult, Failure>> {
  if (!measure) return runJob(context, text, job);
  const { runMeasuredJob } = await import('../measured-job.ts');
  return runMeasuredJob(context, text, job, functions);
}

export function noPlan({ document }: JobResult): Failure {
  const help = relaxationText(document.requirements?.relax ?? []) || 'fewer requirements';
  return unmet(failureText(document), `relax to ${help}`);
}

/** Reads a plan or a program. A program is optimized only if a flag asks for one of its plans. */
export async function readAsRequested(
  context: Context,
  file: string,
  set: readonly string[],
  use?: PlanUse,
): Promise<Result<PlanOrProgram, Failure>> {
  const { planning, replication, terminal } = context;
  if (planning === null || planningWords(planning).length === 0) {
    const read = await readPlanOrProgram(file, replication, use);
    const isPlan = read.kind === 'ok' && read.value.kind === 'plan';
    const fixed = isPlan ? rejectPlanFlags(file, { set }) : null;
    return fixed === null ? read : err(fixed);
  }
  const obtained = await obtainPlan(context, file, planning);
  if (obtained.kind === 'err') return obtained;
  const { plan, finished, interrupted } = obtained.value;
  if (interrupted !== null) return err({ ...inputError(), status: interrupted });
  if (finished?.optimized.reached === false) return err(noPlan(finished));
  const { document } = plan;
  const size = counted(document.plan.machines, 'machine');
  terminal.err.write(`using a plan on ${size}, which survives ${survivalText(document)}\n`);
  noteGuarantee(terminal, document.consistency);
  return ok({ kind: 'plan', plan });
}

/** Returns an error if a flag would change an existing plan, or null. */
export function rejectPlanFlags(file: string, flags: PlanFlags): Failure | null {
  const settings = flags.set.map((each) => ({
    flag: `--set ${each}`,
    what: `\`${each.split('=')[0]}\``,
  }));
  const [first] = [...planningWords(flags), ...settings];
  return first ? inputError(commandMessages.report('CF0018', undefined, { file, ...first })) : null;
}
