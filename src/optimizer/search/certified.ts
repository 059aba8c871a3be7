/** Extracts plans until the certificate checker accepts one. Each round excludes a rewrite, so this ends. */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { canonicalJson } from '../../base/digest.ts';
import { ok, type Result } from '../../base/result.ts';
import { CERTIFICATE_CONDITION } from '../../base/search-record.ts';
import { verify } from '../../engine/verify/verify.ts';
import type { UncheckedPlan } from '../../language/plan/document.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { certifyLink, type Link, linksOf } from '../../proof/certify/chain.ts';
import type { StepCertificate } from '../../proof/certify/proof.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { Exclusions } from '../extract/exclusions.ts';
import { describePlan, refinementByStep, refinementsOf } from './candidate.ts';
import { lineageOf } from './expansions.ts';
import { branchOf, type Found, type PlanSearch } from './plan-search.ts';
import { findRefutation, type Verifier } from './refute.ts';
import { type OptimizeRequest, report } from './request.ts';

/** A plan with the checker's result for each step. */
export interface CheckedPlan extends Found {
  readonly document: UncheckedPlan;
  readonly links: readonly Link[];
  readonly certificates: readonly StepCertificate[];
}

/** `request.signal` ends the proofs too, so it is not that of the search. */
export async function bestCheckedPlan(
  search: PlanSearch,
  request: OptimizeRequest,
  solver: Solver,
): Promise<Result<CheckedPlan, readonly Diagnostic[]>> {
  const exclusions = new Exclusions();
  const check = checker(search, request, solver);
  for (;;) {
    const found = await search.best(exclusions);
    if (found.kind === 'err') return found;
    const searched = found.value.branches.map(({ saturated }) => saturated);
    const hasDoubts = (plan: Found): boolean =>
      refinementsOf(plan).some((each) => exclusions.isOpen(each));
    // The fastest plan decides what is within the tolerance, and is the first of the alternatives.
    const doubted = [found.value, fastestOf(found.value)].find(hasDoubts);
    // The front and the alternatives must not rest on doubted rewrites that nobody has checked.
    if (doubted === undefined && exclusions.closeDoubts(searched)) continue;
    const checked = await check(doubted ?? found.value);
    if ((await excludeRefused(checked, exclusions, request)) || doubted !== undefined) continue;
    const { document } = checked;
    const standing = document.declined.filter((each) => !exclusions.isOverruled(each));
    const declined = [...exclusions.rejected, ...standing];
    return ok({ ...checked, document: { ...document, declined } });
  }
}

/** Returns the fastest plan within the limit, if the request is for throughput. */
function fastestOf(found: Found): Found {
  const { extracted, branches } = found;
  const { front, machinesMax, request } = extracted;
  const forest = front.findLast(({ machines }) => machines <= machinesMax);
  if (forest === undefined || extracted.interrupted || !maximizesThroughput(request)) return found;
  return {
    branches,
    chosen: branchOf(forest, branches),
    extracted: { ...extracted, forest, table: forest.table },
  };
}

/** Returns a function that certifies a plan. A plan often comes again, once its doubts are resolved. */
function checker(search: PlanSearch, request: OptimizeRequest, solver: Solver) {
  const known = new Map<string, Pick<CheckedPlan, 'links' | 'certificates'>>();
  return async (found: Found): Promise<CheckedPlan> => {
    const document = describePlan(found, search, request);
    const key = canonicalJson([
      document.ir,
      document.trace.map(({ ir, witness }) => [ir, witness]),
    ]);
    const earlier = known.get(key);
    if (earlier !== undefined) return { ...found, document, ...earlier };
    report(request, 'certify', counted(document.trace.length, 'rewrite'));
    // After an interrupt, a plan without rewrites is the last resort, so it is always checked.
    const stop = document.trace.length === 0 ? undefined : request.signal;
    const links = linksOf(document);
    const certificates = await Promise.all(links.map((link) => certifyLink(link, solver, stop)));
    known.set(key, { links, certificates });
    return { ...found, document, links, certificates };
  };
}

/** Excludes the steps of a plan that the checker has refused. Returns true if there were any. */
async function excludeRefused(
  plan: CheckedPlan,
  exclusions: Exclusions,
  { allowUncertified, functions }: OptimizeRequest,
): Promise<boolean> {
  const { document, links, certificates } = plan;
  const refinements = refinementByStep(plan);
  const verifier: Verifier = async (before, after, options) =>
    verify(before, after, { ...options, functions }).counterexample;
  let isAnyRefused = false;
  for (const [index, step] of document.trace.entries()) {
    const { status, problems, unproved } = at(certificates, index);
    // The designs and the passes come first in the trace, and have no application.
    const application = refinements[index - (document.trace.length - refinements.length)] ?? null;
    if (application?.doubt != null) {
      exclusions.resolve(application.doubt, status === 'certified');
      if (status !== 'certified') isAnyRefused = true;
      continue;
    }
    if (status === 'certified' || (status === 'uncertified' && allowUncertified)) continue;
    const refutation =
      status === 'failed' ? await findRefutation(at(links, index), verifier) : null;
    const record = {
      rule: step.rule,
      at: application?.match.site.component.role ?? step.at,
      condition: CERTIFICATE_CONDITION,
      reason: `${step.summary}: ${problems.join('; ')}`,
      verdict: refutation === null ? 'unknown' : 'refuted',
      counterexample: refutation === null ? [] : [refutation],
      ...(unproved !== undefined && { unproved }),
    } as const;
    exclusions.add(record, application);
    isAnyRefused = true;
  }
  return isAnyRefused;
}

/**
 * Lists what the side conditions of uncertified steps assume. The analyses do not record which
 * declared dependencies they use, so all unproved ones are listed.
 */
export function assumedBy(plan: CheckedPlan): readonly string[] {
  const { expansion, saturated } = plan.chosen;
  const open = [...saturated.normalized.steps, ...refinementByStep(plan)].filter(
    (_, index) => at(plan.certificates, lineageOf(expansion).length + index).status !== 'certified',
  );
  if (open.length === 0) return [];
  const declared = saturated.dependencies
    .filter(({ standing }) => standing === 'given' || standing === 'monitored')
    .map(({ text, relation, role }) => `\`${text}\` of \`${relation}\` at \`${role}\``);
  return [...open.flatMap((each) => each?.assumed ?? []), ...declared];
}
