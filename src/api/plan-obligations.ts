/**
 * Recovers the solver obligations behind the steps of a plan. The plan stores only their hashes, so
 * they are rebuilt from the matching rule applications of a search.
 */

import type { ProofRecord } from '../base/search-record.ts';
import type { PlanDocument, TraceStep } from '../plan/document.ts';
import { boundedObligationsOf, type ConditionalRule } from '../rewrite/rule.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import type { Obligation } from '../smt/obligation.ts';

export interface StepObligations {
  readonly step: TraceStep;
  /** False if the search has no application with the step's rule and obligation ids. */
  readonly isFound: boolean;
  readonly obligations: readonly Obligation[];
}

export function planObligations(
  { trace }: PlanDocument,
  saturated: Saturated,
): readonly StepObligations[] {
  const byProofs = new Map(
    appliedRewrites(saturated).map((each) => [keyOf(each.rule.name, each.proofs), each]),
  );
  return trace.map((step) => {
    const applied = byProofs.get(keyOf(step.rule, step.obligations));
    return {
      step,
      isFound: applied !== undefined,
      obligations: applied?.solverObligations() ?? [],
    };
  });
}

/** A rule application or whole-program pass that a search performed. */
export interface AppliedRewrite {
  readonly rule: { readonly name: string };
  readonly proofs: readonly ProofRecord[];
  /** Builds its solver obligations: the side conditions and the rule's bounded model. */
  readonly solverObligations: () => readonly Obligation[];
}

export function appliedRewrites({
  applications,
  normalized,
}: Saturated): readonly AppliedRewrite[] {
  return [
    ...normalized.steps.map((step) => ({ ...step, solverObligations: () => step.obligations })),
    ...[...applications.values()].map(({ rule, match, proofs }) => ({
      rule,
      proofs,
      solverObligations: () => obligationsOf(rule, match),
    })),
  ];
}

function obligationsOf<M>(rule: ConditionalRule<M>, match: M): readonly Obligation[] {
  const own = rule.where.flatMap((condition) => {
    const holds = condition.holds(match);
    return holds.kind === 'ask' ? holds.obligations : [];
  });
  return [...own, ...boundedObligationsOf(rule)];
}

function keyOf(rule: string, proofs: TraceStep['obligations']): string {
  return JSON.stringify([rule, proofs.map(({ kind, lemma, id }) => [kind, lemma, id])]);
}
