/** Describes the plan that a search has found, before its steps are checked. */

import type { SearchReport } from '../../base/search-record.ts';
import type { UncheckedPlan } from '../../language/plan/document.ts';
import { printChecked } from '../../language/syntax/round-trip.ts';
import { documentOf, rewritesAt } from '../extract/build-document.ts';
import { stepsOf } from '../extract/place.ts';
import type { Application } from '../rewrite/saturate.ts';
import { batchSizeOf, lineageOf } from './expansions.ts';
import type { Found, PlanSearch } from './plan-search.ts';
import type { OptimizeRequest } from './request.ts';
import { shapeOf } from './shapes.ts';

/** Returns the cuts and the partitionings of a plan. */
export function refinementsOf({ extracted, chosen }: Found): readonly Application[] {
  return stepsOf(extracted.forest).flatMap(
    ({ node }) => chosen.saturated.applications.get(node) ?? [],
  );
}

/** Returns the refinement that each step after the passes makes or prepares. An equation may have none. */
export function refinementByStep({ extracted, chosen }: Found): readonly (Application | null)[] {
  return stepsOf(extracted.forest).flatMap(({ node }) => {
    const { equations, application } = rewritesAt(chosen.saturated, node);
    return [...equations.map(() => application), ...(application === null ? [] : [application])];
  });
}

export function describePlan(
  found: Found,
  search: PlanSearch,
  { source, seed, alternative }: OptimizeRequest,
): UncheckedPlan {
  const { extracted, chosen, branches } = found;
  const { expansion, saturated, passInputs, labels } = chosen;
  const lineage = lineageOf(expansion);
  const document = documentOf(extracted, saturated, {
    source,
    seed,
    print: printChecked,
    run: search.expansions.original.profile,
    serviceSteps: lineage.map((each) => {
      const { rule, role, summary } = each.step;
      const batchSize = batchSizeOf(each, role);
      const step = { rule, at: role, summary, design: each.design, after: each.program };
      return batchSize === null ? step : { ...step, batchSize };
    }),
    before: [...lineage.map(({ step }) => step.before), ...passInputs],
  });
  // If clients may route, fixed addresses are no reason to reject a rewrite.
  const freest = branches.findLast((each) => each.saturated.normalized === saturated.normalized);
  const { declined } = (freest ?? chosen).saturated;
  return {
    ...document,
    cost: { ...document.cost, ...(alternative !== undefined && { alternative }) },
    shape: shapeOf(labels, extracted.forest),
    declined: [...search.expansions.declined, ...search.unprofiled, ...declined],
    search: reportOf(document.search, found, search),
  };
}

/** Extends the report of the chosen branch to the whole search. */
function reportOf(
  own: SearchReport,
  { branches, chosen }: Found,
  search: PlanSearch,
): SearchReport {
  const { services, leftOut } = search.expansions;
  const others = branches.flatMap(({ saturated }) => Object.entries(saturated.report.rules));
  return {
    ...own,
    iterations: chosen.ideal === null ? own.iterations : 0,
    enodes: services.egraph.nodeCount,
    eclasses: services.egraph.classCount,
    optimal: own.optimal && own.stop !== 'interrupted' && leftOut + search.unprofiled.length === 0,
    rules: { ...services.applied, ...Object.fromEntries(others), ...own.rules },
    cutOff: { ...own.cutOff, ...(leftOut > 0 && { designs: leftOut }) },
  };
}
