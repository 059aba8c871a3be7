/**
 * Checks the certificate of a plan from scratch. Only the plan's texts and witnesses are used. The
 * optimizer does not run, and the recorded results are compared but not trusted.
 */

import { at } from '../../base/assert.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { findRefutation } from '../../optimizer/refute.ts';
import { findEdit, linksOf, unrecordedAssumptions } from '../../proof/certify/chain.ts';
import type { StepCertificate } from '../../proof/certify/proof.ts';
import { type CheckedLink, checkLink, type ProofOptions, type Proofs, proofsOf } from './proofs.ts';
import { withSolver } from './with-solver.ts';

/** The result for one step, as listed in `prove --json`. */
export interface CheckedStep extends Pick<StepCertificate, 'problems'> {
  /** `refuted` if a run shows that the step is wrong. Any other step without a proof is `uncertified`. */
  readonly status: 'certified' | 'uncertified' | 'refuted';
  /** The step's number, from 1. Step 0 compares a plan that has no rewrite with its program. */
  readonly step: number;
  readonly rule: string;
  readonly queries: number;
  /** The time for encoding and solving the queries. */
  readonly elapsedMs?: number;
}

export interface PlanProofs extends Proofs, Pick<PlanDocument, 'brokenDependencies'> {
  /** Empty if the plan was edited, because its certificate is then about other texts. */
  readonly steps: readonly CheckedStep[];
  /** How the plan contradicts its certificate. Any entry makes the verdict `refuted`. */
  readonly mismatches: readonly string[];
  readonly assumptions: readonly string[];
}

/** Checks every link of a plan with a new solver. `functions` serve the runs that refute a step. */
export async function planProofs(
  document: PlanDocument,
  options: ProofOptions,
  functions: ExternalFunctions = {},
): Promise<PlanProofs> {
  const edit = findEdit(document);
  if (edit !== null) {
    return { ...proofsOf([]), verdict: 'refuted', steps: [], mismatches: [edit], assumptions: [] };
  }
  const { trace, certificate, brokenDependencies } = document;
  const first = trace.length === 0 ? 0 : 1;
  const chain = linksOf(document);
  const links = await withSolver(async (solver) => {
    // The start of the solver is not part of any step's time.
    if (trace.length > 0) await solver.warm();
    const checked: CheckedLink[] = [];
    for (const [index, link] of chain.entries()) {
      const place = { rule: trace[index]?.rule ?? 'no rewrite', at: `step ${first + index}` };
      checked.push(await checkLink(link, place, solver, options));
    }
    return checked;
  });
  const mismatches = options.signal.aborted ? [] : unrecordedAssumptions(document, links);
  const assumptions = [...certificate.assumptions, ...links.flatMap((each) => each.assumptions)];
  const steps = links.map(({ rule, status, checks, problems, elapsedMs }, index): CheckedStep => {
    const isSuspect = status === 'failed' && !options.signal.aborted;
    const refutation = isSuspect ? findRefutation(at(chain, index), functions) : null;
    const unrefuted = status === 'certified' ? status : 'uncertified';
    return {
      step: first + index,
      rule,
      status: refutation === null ? unrefuted : 'refuted',
      queries: checks.length,
      problems: refutation === null ? problems : [refutation, ...problems],
      ...(elapsedMs === undefined ? {} : { elapsedMs }),
    };
  });
  const isRefuted = mismatches.length > 0 || steps.some(({ status }) => status === 'refuted');
  return {
    ...proofsOf(links),
    ...(isRefuted && { verdict: 'refuted' }),
    steps,
    mismatches,
    assumptions: [...new Set(assumptions)],
    ...(brokenDependencies === undefined ? {} : { brokenDependencies }),
  };
}
