/**
 * Checks the obligations of a plan from scratch.
 *
 * The verdicts recorded in the plan are not trusted. Its program is optimized again, each step is
 * looked up in that search, and the step's obligations go to a new solver. A step that a complete
 * search does not find with the same obligations is refuted.
 */

import { isProof, type ProofRecord, type StopReason } from '../base/search-record.ts';
import type { OptimizeRequest } from '../optimize.ts';
import type { PlanDocument } from '../plan/document.ts';
import type { Rule } from '../rewrite/rule.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import { planObligations } from './plan-obligations.ts';
import { type CheckedObligation, checkObligations, type Proofs } from './proofs.ts';
import { withSolver } from './with-solver.ts';

/** Returns the optimizer settings that repeat the search behind a plan. */
export function replaySettings(
  { program, search, declined, seed }: PlanDocument,
  allRules: readonly Rule[],
): Pick<OptimizeRequest, 'source' | 'set' | 'rules' | 'seed'> {
  // A rule that the plan does not mention may have been disabled in its search.
  const mentioned = new Set([...Object.keys(search.rules), ...declined.map(({ rule }) => rule)]);
  return {
    source: { name: `${program.name}.ir`, text: program.text },
    set: program.parameters,
    rules: allRules.filter((rule) => rule.kind === 'equation' || mentioned.has(rule.name)),
    seed,
  };
}

/** Checks every step of a plan against `saturated`, a new search of the plan's program. */
export async function planProofs(
  document: PlanDocument,
  saturated: Saturated,
  signal: AbortSignal,
): Promise<Proofs> {
  const steps = planObligations(document, saturated).map((each, index) => ({
    ...each,
    at: `step ${index + 1}`,
  }));
  const queries = steps.flatMap(({ obligations, at }) =>
    obligations.map((obligation) => ({ at, obligation })),
  );
  const withoutSolver = steps.flatMap(({ step, isFound, at }) =>
    isFound
      ? step.obligations
          .filter((each) => each.kind === 'syntactic' || !isProof(each))
          .map((each) => fromRecord(each, step.rule, at))
      : [missingStep(step.rule, at, saturated.report.stop)],
  );
  const proofs = await withSolver((solver) => checkObligations(solver, queries, signal));
  return { ...proofs, obligations: [...proofs.obligations, ...withoutSolver] };
}

/** Converts an obligation that needs no solver, and that the new search has produced again. */
function fromRecord(
  { id, kind, lemma, claim, verdict }: ProofRecord,
  rule: string,
  at: string,
): CheckedObligation {
  return { id, rule, kind, lemma, verdict, claim, at, loadBearing: [] };
}

/** A search that stopped early might have found the step later, so the verdict is then unknown. */
function missingStep(rule: string, at: string, stop: StopReason): CheckedObligation {
  const isComplete = stop === 'saturated';
  return {
    id: at,
    rule,
    kind: 'instance',
    lemma: rule,
    verdict: isComplete ? 'refuted' : 'unknown',
    claim: `${at} of the plan`,
    at,
    reason: isComplete
      ? 'a search of the same program does not find this step with these obligations'
      : `a search of the same program stopped early (${stop}) before it found this step`,
    loadBearing: [],
  };
}
