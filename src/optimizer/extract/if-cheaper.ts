/**
 * Decides on the whole-program passes that are used by default. A pass changes the base
 * program, so no single search contains both alternatives. The best plans of two searches are
 * compared instead.
 */

import type { Result } from '../../base/result.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import type { Deployment, UncheckedPlan } from '../../language/plan/document.ts';
import type { PassStep } from '../rewrite/normalize.ts';
import type { Rule } from '../rewrite/rule.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import { type CostModel, toleranceOf } from './cost-model.ts';
import type { ExtractRequest } from './extract.ts';

export interface PlanOutcome {
  readonly document: { readonly plan: Pick<Deployment, 'machines' | 'predicted'> };
  /** False if no plan under the cap reaches the target. */
  readonly reached: boolean;
}

interface SearchOutcome extends PlanOutcome {
  readonly document: UncheckedPlan;
  readonly saturated: Saturated;
}

/**
 * Repeats the search without each pass that the best plan so far uses, and greedily
 * keeps the better plan. Dropped passes are listed as rejected rewrites.
 */
export async function onlyIfCheaper<Outcome extends SearchOutcome>(
  found: Outcome,
  request: ExtractRequest & { readonly rules: readonly Rule[]; readonly signal?: AbortSignal },
  search: (rules: readonly Rule[]) => Promise<Result<Outcome, unknown>>,
): Promise<Outcome> {
  let best = found;
  let { rules } = request;
  const rejected: RejectedRewrite[] = [];
  for (const rule of request.rules) {
    if (rule.kind !== 'program') continue;
    const steps = best.saturated.normalized.steps.filter((step) => step.rule === rule);
    if (steps.length === 0 || request.signal?.aborted === true) continue;
    const others = rules.filter((each) => each !== rule);
    const without = await search(others);
    if (without.kind === 'err') continue;
    // In a tie, a pass stays, unless it must prove its use or has changed nothing.
    const mustWin = rule.taken === 'if-needed' || changesNothing(best);
    const isKept = mustWin
      ? isBetter(best, without.value, request)
      : !isBetter(without.value, best, request);
    if (isKept) continue;
    rejected.push(...rejectionsOf(best, steps));
    best = without.value;
    rules = others;
  }
  const declined = [...best.document.declined, ...rejected];
  return { ...best, document: { ...best.document, declined } };
}

/** Checks whether a plan has only passes, and the original's throughput within half a percent. */
function changesNothing({ document, saturated }: SearchOutcome): boolean {
  const gain = document.plan.predicted.throughput / document.original.predicted.throughput;
  return document.trace.length === saturated.normalized.steps.length && Math.abs(gain - 1) < 0.005;
}

/** Returns true if `one` is better than `other` for the request. Ties go to fewer machines. */
export function isBetter(
  one: PlanOutcome,
  other: PlanOutcome,
  request: Pick<ExtractRequest, 'objective' | 'target' | 'machinesMax'> & {
    readonly model: Pick<CostModel, 'tolerance' | 'spendsWholeCap'>;
  },
): boolean {
  if (one.reached !== other.reached) return one.reached;
  const { objective, target, machinesMax, model } = request;
  const [plan, known] = [one.document.plan, other.document.plan];
  const throughputRatio = plan.predicted.throughput / known.predicted.throughput;
  const latencyRatio = (known.predicted.latencyMs ?? 1) / (plan.predicted.latencyMs ?? 1);
  // If the request fixes the throughput, then more of it is no gain.
  const isFixed = objective === 'machines' || objective === 'dollars' || target !== null;
  const throughputGain = isFixed ? 1 : throughputRatio;
  const gain = objective === 'latency' ? latencyRatio : throughputGain;
  // A gain within the model's tolerance counts as a tie.
  const threshold = 1 + toleranceOf(model, machinesMax);
  if (gain > threshold || gain * threshold < 1) return gain > 1;
  return plan.machines < known.machines;
}

/**
 * Records the steps of a dropped pass as rejected, with the predictions of the plan that used them.
 */
function rejectionsOf(
  { document }: PlanOutcome,
  steps: readonly PassStep[],
): readonly RejectedRewrite[] {
  const { machines, predicted } = document.plan;
  const figures = `${Math.round(predicted.throughput / 1000)} k/s @ ${machines}`;
  return steps.map(({ rule, at, summary }) => ({
    rule: rule.name,
    at,
    condition: 'if-cheaper',
    reason: `${summary}: with it the best plan is ${figures}`,
    verdict: 'not-applicable' as const,
    counterexample: [],
  }));
}
