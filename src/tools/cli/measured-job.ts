/** `optimize --measure`: benchmarks the best few plans, and chooses the one that is fastest. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { partitionBuckets } from '../../../rules/partition/buckets/rule.ts';
import { at } from '../../base/assert.ts';
import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Program } from '../../language/ir/program.ts';
import type { MeasuredPlan, PlanDocument } from '../../language/plan/document.ts';
import { isChanged, isWithinLimit, originalFits } from '../../language/plan/wording.ts';
import { historyText } from '../../service/measure/bench-document.ts';
import {
  type CapacityRun,
  defaultWarmupMs,
  measureCapacity,
} from '../../service/measure/capacity.ts';
import { compare } from '../../service/measure/comparison.ts';
import { isWrong } from '../../service/measure/load-protocol.ts';
import { MeasurementFailure } from '../../service/measure/window.ts';
import { defaultDeploymentOptions } from '../../service/runtime/supervisor/deployment-options.ts';
import { loadPlan } from '../api/load.ts';
import type { Context } from './context.ts';
import { EXIT, type ExitStatus } from './exit-status.ts';
import { type Failure, loadFailure } from './failure.ts';
import { obtainBinaries } from './input/dfir-engine.ts';
import type { ProgramText } from './input/files.ts';
import { commandMessages } from './messages.ts';
import { type JobResult, runJob } from './optimizer-job.ts';
import type { Job } from './options/optimizer.ts';
import { watchInterrupts } from './terminal/interrupt.ts';
import { Countdown, localHost } from './terminal/measurement-host.ts';

/** All plans run at the same time, so each further one costs memory and time. */
const plansMax = 3;

type Gain = Omit<MeasuredPlan, 'isChosen'>;

const settings = {
  share: null,
  clients: null,
  warmupMs: defaultWarmupMs,
  windowMs: 3_000,
  rounds: 6,
  budgetMs: Number.POSITIVE_INFINITY,
  measuresLatency: false,
};

/**
 * Optimizes a program, and measures the model's choice beside the other fastest plans of the Pareto
 * front. Returns the original unless a plan is shown to be faster. After an interrupt, it returns the
 * model's choice, unless wrong answers have already been found.
 */
export async function runMeasuredJob(
  context: Context,
  text: ProgramText,
  job: Job,
  functionsFile: string | undefined,
): Promise<Result<JobResult, Failure>> {
  const first = await runJob(context, text, job);
  if (first.kind === 'err' || first.value.interrupted !== null) return first;
  const candidates = await candidatesOf(context, text, job, first.value);
  if (candidates.kind === 'err') return candidates;
  const stopped = candidates.value.find(({ interrupted }) => interrupted !== null);
  if (stopped !== undefined) return ok(unmeasured(first.value, stopped.interrupted));
  if (candidates.value.length === 0) return first;

  const interrupt = watchInterrupts(
    context.terminal,
    null,
    "taking the model's choice, unmeasured",
  );
  const options = { job, functionsFile, signal: interrupt.signal };
  const results = await benchmark(context, candidates.value, options).finally(interrupt.dispose);
  const hasWrongAnswers = results.kind === 'err' && results.error.status === EXIT.no;
  if (interrupt.status() !== null && !hasWrongAnswers) {
    return ok(unmeasured(first.value, interrupt.status()));
  }
  if (results.kind === 'err') return results;

  const fastest = fastestOf(results.value, { mayKeepOriginal: originalFits(first.value.document) });
  const chosen =
    fastest === null
      ? await keepingOriginal(context, text, job, first.value)
      : ok(at(candidates.value, results.value.indexOf(fastest)));
  if (chosen.kind === 'err') return chosen;
  const measured = results.value.map((each) => ({ ...each, isChosen: each === fastest }));
  const document = { ...asAnswerTo(first.value.document, chosen.value.document), measured };
  return ok({ ...chosen.value, document });
}

/** Returns the original as the result of the user's search, which `first` has concluded. */
async function keepingOriginal(
  context: Context,
  text: ProgramText,
  job: Job,
  first: JobResult,
): Promise<Result<JobResult, Failure>> {
  const { search, declined } = first.document;
  if (!isChanged(first.document)) return ok(first);
  const { alternative: _, ...free } = job;
  const unchanged = await runJob(context, text, {
    ...free,
    rules: [],
    serviceRules: [partitionBuckets],
    sharesHosts: false,
  });
  if (unchanged.kind === 'err') return unchanged;
  // The advice of a search without rules would be wrong, and that of `first` is about its plan.
  const document = { ...unchanged.value.document, search, declined, blocked: [], diagnoses: [] };
  return ok({ ...unchanged.value, document });
}

/** Marks the model's choice, so that neither its report nor its file passes for a measured one. */
function unmeasured(choice: JobResult, interrupted: JobResult['interrupted']): JobResult {
  const search = { ...choice.document.search, stop: 'interrupted' } as const;
  return { ...choice, document: { ...choice.document, search }, interrupted };
}

/** Returns the distinct plans to measure, without the original. The last may be interrupted. */
async function candidatesOf(
  context: Context,
  text: ProgramText,
  job: Job,
  first: JobResult,
): Promise<Result<readonly JobResult[], Failure>> {
  const candidates = isChanged(first.document) ? [first] : [];
  // A plan whose gain is within the model's error is a candidate too.
  const model = { ...job.model, tolerance: 0 };
  for (const machinesMax of otherSizes(first.document, plansMax - candidates.length)) {
    const other = await runJob(context, text, { ...job, model, machinesMax });
    if (other.kind === 'err') return other;
    const { document, interrupted } = other.value;
    if (interrupted !== null) return ok([...candidates, other.value]);
    const isNew = candidates.every(
      ({ document: { ir, plan } }) =>
        ir !== document.ir || plan.processes !== document.plan.processes,
    );
    if (isNew && isChanged(document)) candidates.push(other.value);
  }
  return ok(candidates);
}

/** Gives a plan the request and the front of the user's search, instead of those that found it. */
function asAnswerTo({ cost, frontier }: PlanDocument, plan: PlanDocument): PlanDocument {
  const { alternatives: _, ...document } = plan;
  const { routeClients: _routes, ...request } = cost;
  return { ...document, cost: { ...document.cost, ...request }, frontier };
}

/** Returns the machines of the fastest other plans within the limit that may beat the original. */
export function otherSizes(
  { frontier, cost, original, plan }: PlanDocument,
  count: number,
): readonly number[] {
  const others = frontier.filter(
    ({ machines, throughput }) =>
      isWithinLimit(machines, cost) &&
      throughput > original.predicted.throughput &&
      throughput !== plan.predicted.throughput,
  );
  const fastestFirst = sortedBy(others, ({ throughput }) => -throughput);
  return fastestFirst.slice(0, count).map(({ machines }) => machines);
}

/** Returns the plan with the highest capacity, or null if the original is as good and may be kept. */
export function fastestOf(
  measured: readonly Gain[],
  { mayKeepOriginal }: { readonly mayKeepOriginal: boolean },
): Gain | null {
  const eligible = measured.filter(({ verdict }) => verdict === 'faster' || !mayKeepOriginal);
  return sortedBy(eligible, ({ gain }) => -gain)[0] ?? null;
}

interface BenchmarkOptions {
  readonly job: Job;
  readonly functionsFile: string | undefined;
  readonly signal: AbortSignal;
}

/**
 * Measures the original and all candidates side by side, on the engine of the cost model.
 * A failure keeps the logs and the histories.
 */
async function benchmark(
  context: Context,
  candidates: readonly JobResult[],
  { job, functionsFile, signal }: BenchmarkOptions,
): Promise<Result<readonly Gain[], Failure>> {
  const programs = new Map<string, Program>([['original', at(candidates, 0).original]]);
  for (const [index, { document }] of candidates.entries()) {
    const loaded = loadPlan(document, document.program.name);
    if (loaded.kind === 'err') return err(loadFailure(loaded.error));
    programs.set(`plan ${index + 1}`, loaded.value.program);
  }
  const functions = functionsFile === undefined ? null : resolve(functionsFile);
  const engine = job.model.name === 'dfir' ? 'dfir' : 'node';
  const binaryOf = await obtainBinaries(context, engine, [...programs.values()], functions);
  if (binaryOf.kind === 'err') return binaryOf;
  const folder = mkdtempSync(join(tmpdir(), 'compart-measure-'));
  const deployment = {
    ...defaultDeploymentOptions,
    folder,
    functions: job.functions,
    functionsFile: functions,
    binaryOf: binaryOf.value,
  };
  const failure = (code: 'CF0045' | 'CF0046', cause: string, status: ExitStatus) => {
    const diagnostics = [commandMessages.report(code, undefined, { cause, folder })];
    return err({ diagnostics, source: null, status });
  };
  const countdown = new Countdown(context.terminal);
  const host = localHost(signal, countdown.step);
  // A second signal exits without unwinding, and the folder holds keys and large logs.
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  process.once('exit', removeFolder);
  try {
    const run = await measureCapacity(programs, { ...settings, deployment }, host);
    for (const [index, name] of [...programs.keys()].entries()) {
      const history = at(run.trials, index).history ?? undefined;
      if (isWrong(history)) return failure('CF0046', `${name}: ${historyText(history)}`, EXIT.no);
    }
    removeFolder();
    return ok(candidates.map(({ document }, index) => resultOf(document, run, index, host.cores)));
  } catch (thrown) {
    if (!(thrown instanceof MeasurementFailure)) throw thrown;
    return failure('CF0045', thrown.message, EXIT.environment);
  } finally {
    process.off('exit', removeFolder);
    countdown.end();
  }
}

function resultOf(
  { plan, original }: PlanDocument,
  { share, trials }: CapacityRun,
  index: number,
  cores: number,
): Gain {
  const found = compare({ share, trials: [at(trials, 0), at(trials, index + 1)] }, cores);
  return {
    machines: plan.machines,
    predictedGain: plan.predicted.throughput / original.predicted.throughput,
    gain: found?.ratio.capacity ?? 0,
    verdict: found?.verdict ?? 'inconclusive',
  };
}
