/** Runs the optimizer for a command, with progress on stderr, signal handling and a time limit. */

import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Program } from '../../language/ir/program.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { leastRelaxations } from '../../optimizer/extract/requirements.ts';
import type { Optimized } from '../../optimizer/optimize.ts';
import { missingFunctions } from '../api/external-functions.ts';
import { loadBounded } from '../api/load.ts';
import { optimizeWithDirectory } from '../api/optimize.ts';
import type { Context } from './context.ts';
import { EXIT, type ExitStatus } from './exit-status.ts';
import { type Failure, inputError, loadFailure, showDiagnostics, sourceError } from './failure.ts';
import type { ProgramText } from './input/files.ts';
import { localRecords } from './input/proof-records.ts';
import type { Job } from './options/optimizer.ts';
import { refutedRewriteTexts, warnIfUncertified } from './report/certificate.ts';
import { violatedDependencyText } from './report/common.ts';
import { type Interrupt, watchInterrupts } from './terminal/interrupt.ts';
import { progressView } from './terminal/optimize-progress.ts';

export interface JobResult {
  readonly optimized: Optimized;
  readonly document: PlanDocument;
  readonly original: Program;
  /** 130 or 143 if a signal ended the search early, otherwise null. */
  readonly interrupted: ExitStatus | null;
}

/** Runs the optimizer. A signal or the time limit ends it early with the best plan so far. */
export async function runJob(
  context: Context,
  text: ProgramText,
  job: Job,
): Promise<Result<JobResult, Failure>> {
  const logged = await optimizeWithFallback(context, text, job);
  if (logged.kind === 'err' || logged.value.interrupted !== null || !text.unreplicated)
    return logged;
  const plain = await optimizeText(context, text.unreplicated, job);
  if (plain.kind === 'err') return logged;
  const best = better(plain.value, logged.value);
  return ok({ ...best, interrupted: plain.value.interrupted });
}

/** Compares the plans of two forms of one program. If neither has one, it merges what to relax. */
function better(first: JobResult, second: JobResult): JobResult {
  const met = [first, second].filter(({ optimized }) => optimized.reached);
  const [best] = sortedBy(met, ({ document: { cost, plan } }) => {
    if (cost.objective === 'latency') return plan.predicted.latencyMs ?? Infinity;
    return maximizesThroughput(cost) ? -plan.predicted.throughput : plan.machines;
  });
  if (best !== undefined) return best;
  const all = [first, second].flatMap(({ document }) => document.requirements?.relax ?? []);
  const requirements = { binds: [], relax: leastRelaxations(all) };
  return { ...first, document: { ...first.document, requirements } };
}

async function optimizeWithFallback(
  context: Context,
  text: ProgramText,
  job: Job,
): Promise<Result<JobResult, Failure>> {
  const first = await optimizeText(context, text, job);
  if (first.kind === 'err') return first;
  const { optimized, interrupted } = first.value;
  if (optimized.reached || interrupted !== null || text.fallback === undefined) return first;
  const second = await optimizeText(context, text.fallback, job);
  // A log needs more machines and zones, and may not get them.
  if (second.kind === 'err') return first;
  return second.value.interrupted === null ? ok(better(first.value, second.value)) : second;
}

async function optimizeText(
  { terminal }: Context,
  { source, guarantee }: ProgramText,
  job: Job,
): Promise<Result<JobResult, Failure>> {
  const { limitMs, ...request } = job;
  const started = terminal.clock();
  const original = loadBounded(source, job.set ?? {});
  if (original.kind === 'err') return err(loadFailure(original.error));
  showDiagnostics(terminal.err, original.value.warnings, source);
  const missing = missingFunctions(original.value.program, job.functions);
  if (missing !== null) return err(inputError(missing));
  const interrupt = watchInterrupts(terminal, limitMs);
  const functions = Object.fromEntries(
    Object.entries(job.functions).map(([name, call]) => [name, interrupt.unguarded(call)]),
  );
  const view = progressView(terminal);
  try {
    const result = await optimizeWithDirectory({
      ...request,
      functions,
      source,
      localRecords: localRecords(),
      // The proofs go on after a signal, because a step without one would be left out.
      searchSignal: interrupt.signal,
      onProgress: view.onEvent,
    });
    view.end(interrupt.userSignal.aborted);
    if (result.kind === 'err') {
      const isUnmet = result.error.some(({ code }) => code === 'CM0008');
      return err({ ...sourceError(result.error, source), ...(isUnmet && { status: EXIT.no }) });
    }
    for (const broken of result.value.document.brokenDependencies ?? []) {
      terminal.err.write(`warning: ${violatedDependencyText(broken)}\n`);
    }
    for (const text of refutedRewriteTexts(result.value.document)) {
      terminal.err.write(`warning: ${text}\n`);
    }
    warnIfUncertified(terminal, result.value.document);
    const elapsedMs = Math.round(terminal.clock() - started);
    const optimized = result.value;
    return ok({
      optimized,
      document: withTiming(
        { ...optimized.document, ...(guarantee && { consistency: guarantee }) },
        interrupt,
        elapsedMs,
      ),
      original: original.value.program,
      interrupted: interrupt.status(),
    });
  } finally {
    interrupt.dispose();
  }
}

/** Records the elapsed time, and distinguishes the time limit from a signal. */
function withTiming(document: PlanDocument, interrupt: Interrupt, elapsedMs: number): PlanDocument {
  const stop = interrupt.userSignal.aborted ? 'interrupted' : document.search.stop;
  const isTimeout = stop === 'interrupted' && interrupt.isTimedOut();
  return {
    ...document,
    search: { ...document.search, stop: isTimeout ? 'time' : stop, elapsedMs },
  };
}
