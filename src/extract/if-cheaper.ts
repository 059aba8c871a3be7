/**
 * Program rules that are taken only if the plan is better for it. No search decides it, since the whole program
 * differs: each has its own, and here their plans are compared.
 */

import type { Result } from '../base/result.ts';
import type { DeclinedRewrite } from '../base/search-record.ts';
import type { PlanDocument } from '../plan/document.ts';
import type { ProgramStep } from '../rewrite/normalize.ts';
import type { Rule } from '../rewrite/rule.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import type { CostModel } from './cost.ts';
import type { ExtractRequest } from './extract.ts';

interface Found {
  readonly document: Pick<PlanDocument, 'plan'>;
  /** False when no plan under the cap reaches the target. */
  readonly reached: boolean;
}

interface Searched extends Found {
  readonly document: PlanDocument;
  readonly saturated: Saturated;
}

/** Searches once more without each such rule that the best plan so far was made with, and goes on with the better plan. */
export async function onlyIfCheaper(
  found: Searched,
  request: ExtractRequest & { readonly rules: readonly Rule[]; readonly signal?: AbortSignal },
  search: (rules: readonly Rule[]) => Promise<Result<Searched, unknown>>,
): Promise<Searched> {
  let [best, rules] = [found, request.rules];
  const leftOut: DeclinedRewrite[] = [];
  for (const rule of request.rules) {
    if (rule.kind !== 'program' || rule.taken !== 'if-cheaper') continue;
    const steps = best.saturated.normalized.steps.filter((step) => step.rule === rule);
    if (steps.length === 0 || request.signal?.aborted === true) continue;
    const others = rules.filter((each) => each !== rule);
    const without = await search(others);
    if (without.kind === 'err' || !isBetter(without.value, best, request)) continue;
    leftOut.push(...notCheaper(best, steps));
    [best, rules] = [without.value, others];
  }
  const declined = [...best.document.declined, ...leftOut];
  return { ...best, document: { ...best.document, declined } };
}

/** By the objective; of plans that are as good by it, the one with fewer machines. */
export function isBetter(
  one: Found,
  other: Found,
  request: Pick<ExtractRequest, 'objective' | 'target' | 'machinesMax'> & {
    readonly model: Pick<CostModel, 'tolerance'>;
  },
): boolean {
  if (one.reached !== other.reached) return one.reached;
  const { objective, target, machinesMax, model } = request;
  const [plan, known] = [one.document.plan, other.document.plan];
  const faster = plan.predicted.throughput / known.predicted.throughput;
  const sooner = (known.predicted.latencyMs ?? 1) / (plan.predicted.latencyMs ?? 1);
  const isFixed = objective === 'machines' || objective === 'dollars' || target !== null;
  const gain = objective === 'latency' ? sooner : isFixed ? 1 : faster;
  // Machines that nobody spoke of aren't spent on what the model can't tell.
  const least = machinesMax === null ? 1 + model.tolerance : 1;
  if (gain > least || gain * least < 1) return gain > 1;
  return plan.machines < known.machines;
}

/** Why the steps that led to this plan aren't taken. */
function notCheaper(
  { document }: Found,
  steps: readonly ProgramStep[],
): readonly DeclinedRewrite[] {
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
