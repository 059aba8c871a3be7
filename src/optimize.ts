/**
 * The optimizer's pipeline, from source text to a plan document:
 *
 *     load -> measure -> saturate, proving each rewrite -> measure the cuts -> extract -> document
 *
 * The search is repeated without each applied pass that is marked `if-cheaper`, and the better plan
 * is kept.
 */

import { invariant } from './base/assert.ts';
import { counted } from './base/counted.ts';
import { type Diagnostic, hasErrors } from './base/diagnostic.ts';
import { memoized } from './base/memoized.ts';
import { err, ok, type Result } from './base/result.ts';
import type { Source } from './base/source.ts';
import { runTimeSliced } from './base/time-slice.ts';
import type { ExternalFunctions } from './exec/functions.ts';
import { documentOf } from './extract/build-document.ts';
import type { CostModel } from './extract/cost-model.ts';
import { extractPlan } from './extract/extract.ts';
import { onlyIfCheaper } from './extract/if-cheaper.ts';
import { functionKeys, instrument } from './extract/instrument.ts';
import { factsOf, rateOf } from './extract/measured-facts.ts';
import { checkedPrediction } from './extract/predict.ts';
import type { Program } from './ir/program.ts';
import { machinesOf } from './ir/size.ts';
import { planProblems } from './plan/check.ts';
import type { Objective, PlanDocument } from './plan/document.ts';
import { checkLaws } from './prove/lattice-laws.ts';
import type { Rule } from './rewrite/rule.ts';
import { type Progress, type Saturated, type SearchLimits, saturate } from './rewrite/saturate.ts';
import { usedCuts } from './rewrite/used-cuts.ts';
import { findAnswerDifference } from './sim/compare-answers.ts';
import { measureAtLowRate, measureEach, measureWorkload } from './sim/profile/measure-workload.ts';
import type { MeasuredLoad } from './sim/profile/profiler.ts';
import { createSolver, type Solver } from './smt/solver.ts';
import { loadProgram } from './syntax/load.ts';

export interface OptimizeRequest {
  readonly source: Source;
  /** Values that override the program's parameters. */
  readonly set?: Readonly<Record<string, number>>;
  readonly objective: Objective;
  readonly model: CostModel;
  readonly rules: readonly Rule[];
  /** The machine limit. Null means three times the machines of the original. */
  readonly machinesMax: number | null;
  /** The target throughput in commands per second. Null means as high as possible. */
  readonly target: number | null;
  readonly seed: number;
  readonly limits: SearchLimits;
  readonly functions: ExternalFunctions;
  /** Aborting the signal stops the search and returns the best plan proved so far. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (event: OptimizeEvent) => void;
}

export type Phase = 'load' | 'measure' | 'saturate' | 'extract';

export type OptimizeEvent =
  | { readonly kind: 'phase'; readonly phase: Phase; readonly text: string }
  | { readonly kind: 'progress'; readonly progress: Progress };

export interface Optimized {
  readonly document: PlanDocument;
  readonly saturated: Saturated;
  /** False if no plan within the machine limit reaches the target throughput. */
  readonly reached: boolean;
}

/**
 * Finds the best plan for a program under the request's objective and cost model. Returns
 * diagnostics if the program does not load, violates a lattice law, or cannot be measured or
 * costed.
 */
export async function optimize(
  request: OptimizeRequest,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const report = (phase: Phase, text: string): void =>
    request.onProgress?.({ kind: 'phase', phase, text });

  report('load', request.source.name);
  const loaded = loadProgram(request.source, { set: request.set ?? {} });
  if (loaded.kind === 'err') return loaded;
  const base = loaded.value.program;

  // The solver takes a second to start, so start it while the program is being measured.
  const solver = createSolver();
  void solver.warm();
  report('measure', `${base.name} as written`);
  const original = await measureWorkload(base, request);
  if (original.kind === 'err') return solver.dispose().then(() => original);
  const input = { program: base, profile: original.value };
  const costs = checkedPrediction(input, request.model);
  if (costs.kind === 'err') return solver.dispose().then(() => costs);

  const laws = await checkLaws(base, solver, loaded.value.spans.node, request.signal);
  if (hasErrors(laws)) return solver.dispose().then(() => err(laws));
  const found = await search(input, request, solver);
  if (found.kind === 'err') return found;
  const without = (rules: readonly Rule[]): ReturnType<typeof search> =>
    search(input, { ...request, rules }, createSolver());
  return ok(await onlyIfCheaper(found.value, request, without));
}

/** Runs one search with the request's rules. Disposes of the solver after saturation. */
async function search(
  input: { readonly program: Program; readonly profile: MeasuredLoad },
  request: OptimizeRequest,
  solver: Solver,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const report = (phase: Phase, text: string): void =>
    request.onProgress?.({ kind: 'phase', phase, text });
  const { program: base, profile: original } = input;

  const slowProfile = memoized((changed: Program) => measureAtLowRate(changed, request));
  report('saturate', `${request.rules.length} rules`);
  const saturated = await saturate(base, {
    rules: request.rules,
    solver,
    limits: request.limits,
    rate: (role, clause) => rateOf(original, role, clause),
    facts: {
      ...factsOf(original),
      difference: (before, after) => findAnswerDifference(before, after, request),
      rateWithTimeouts: (after, role, clause) => {
        const profile = slowProfile(after);
        return profile === null ? null : rateOf(profile, role, clause);
      },
      fits: (after) => machinesOf(after) <= (request.machinesMax ?? Number.POSITIVE_INFINITY),
      optimizesLatency: request.objective === 'latency',
    },
    ...(request.signal === undefined ? {} : { signal: request.signal }),
    onProgress: (progress) => request.onProgress?.({ kind: 'progress', progress }),
  }).finally(() => solver.dispose());

  const { forwards, constructions } = usedCuts(saturated.space, saturated.applications.values());
  report('measure', counted(forwards.length + constructions.length, 'possible cut'));
  const { program, steps } = saturated.normalized;
  const keys = functionKeys(saturated.applications.values());
  const observed = instrument(program, forwards, constructions, saturated.space.introduced, keys);
  const cuts = forwards.length + constructions.length + keys.length;
  const isAsWritten = cuts === 0 && steps.length === 0;
  const profile = isAsWritten ? ok(original) : await measureWorkload(observed, request);
  if (profile.kind === 'err') return profile;
  const intermediate = await measureEach(
    steps.slice(0, -1).map(({ match }) => match.after),
    request,
  );
  if (intermediate.kind === 'err') return intermediate;

  report('extract', `the plan for ${request.objective}`);
  const roots = [...saturated.roots].map(([role, plan]) => ({ role, plan }));
  const searched = { base: program, space: saturated.space, roots };
  const measured = { program, profile: profile.value };
  const extracted = await runTimeSliced(
    extractPlan(searched, measured, input, request),
    request.signal,
  );
  const document = documentOf(extracted, saturated, {
    source: request.source,
    seed: request.seed,
    run: original,
    before: steps.length === 0 ? [] : [input, ...intermediate.value],
  });
  const reloaded = loadProgram({ name: `${base.name}.plan.ir`, text: document.ir });
  invariant(reloaded.kind === 'ok', 'the printed plan loads');
  const [problem] = planProblems(base, reloaded.value.program);
  invariant(problem === undefined, problem ?? '');
  return ok({ document, saturated, reached: extracted.reached });
}
