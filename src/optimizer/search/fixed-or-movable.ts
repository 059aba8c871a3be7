/**
 * Chooses whether a program without a log gets buckets (ADR 64). They let `apply` change the running
 * service, but they keep the rules from dividing a role. A plan gives them up only for a gain beyond the
 * model's error.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { ok, type Result } from '../../base/result.ts';
import { nodesOf } from '../../language/ir/size.ts';
import { slowdownByBuckets } from '../../language/plan/changes.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { onlyRoleOf } from '../../language/replication/movable.ts';
import { holdersWithoutLog } from '../../language/replication/unreplicated.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { refinementByStep, refinementsOf } from './candidate.ts';
import type { CheckedPlan } from './certified.ts';
import type { PlanSearch } from './plan-search.ts';
import type { OptimizeRequest } from './request.ts';

/** A search, with its best certified plan. */
export interface Solved {
  readonly best: CheckedPlan;
  readonly search: PlanSearch;
  readonly request: OptimizeRequest;
  /** The search that has lost to this one. Its obstacles are the ones that the user must remove. */
  readonly withoutBuckets?: Solved;
}

export type Attempt = Result<Solved, readonly Diagnostic[]>;

/** `solve` searches the plans with buckets, or else the `fixed` ones. */
export async function withOrWithoutBuckets(
  { written }: Checked,
  solve: (fixed: boolean) => Promise<Attempt>,
): Promise<Attempt> {
  // Only a role that is alone can have both groups and buckets.
  const early = onlyRoleOf(written) === null ? null : await solve(false);
  if (early?.kind === 'ok' && (early.value.best.document.plan.groups || isStopped(early.value))) {
    return early;
  }
  const fixed = await solve(true);
  if (fixed.kind === 'ok' && dividesState(fixed.value.best)) return ok(marked(fixed.value));
  if (fixed.kind === 'ok' && isStopped(fixed.value)) return early ?? fixed;
  const movable = early ?? (await solve(false));
  if (fixed.kind === 'err') return movable;
  if (movable.kind === 'err' || beats(fixed.value, movable.value)) return ok(marked(fixed.value));
  return ok({ ...movable.value, withoutBuckets: fixed.value });
}

function isStopped({ search }: Solved): boolean {
  return search.request.signal?.aborted === true;
}

/** Checks whether a plan partitions a role that would have buckets. No plan with them could. */
function dividesState(plan: CheckedPlan): boolean {
  const { written } = plan.chosen.expansion.checked;
  const partitioned = refinementsOf(plan).flatMap(({ match }) =>
    match.proposal.kind === 'partition' ? match.site.component.role : [],
  );
  return holdersWithoutLog(written).some(
    ({ name }) =>
      partitioned.includes(name) ||
      nodesOf(plan.chosen.expansion.program, name) > nodesOf(written, name),
  );
}

function beats({ best: fixed, request }: Solved, { best: movable }: Solved): boolean {
  const [{ plan, cost }, other] = [fixed.document, movable.document.plan];
  // The author can write another spelling, and keep the buckets too.
  if (hasOnlyEquations(fixed)) return false;
  if (maximizesThroughput(cost) || !fixed.extracted.reached) {
    // Every plan without buckets saves their cost, which is therefore no gain of its rewrites.
    const withFreeBuckets = other.predicted.throughput * slowdownByBuckets(movable.document);
    return plan.predicted.throughput > withFreeBuckets * (1 + request.model.tolerance);
  }
  return !movable.extracted.reached || plan.machines < other.machines;
}

function hasOnlyEquations(plan: Solved['best']): boolean {
  const steps = refinementByStep(plan);
  return steps.length === plan.document.trace.length && steps.every((each) => each === null);
}

function marked(fixed: Solved): Solved {
  const document = { ...fixed.best.document, leavesOutBuckets: true } as const;
  return { ...fixed, best: { ...fixed.best, document } };
}
