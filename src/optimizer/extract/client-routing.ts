/**
 * Estimates the gain of `--route-clients` from a search that did not allow it.
 *
 * Behind a relay, no input comes from a client, so the search has already cut and partitioned that
 * component freely. Its plans, without the relay, are the plans in which clients route.
 */

import type { TimeSliced } from '../../base/time-slice.ts';
import { viewComponent } from '../rewrite/component-view.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import type { Measured } from './component-load.ts';
import { tablesWithRouteCosts } from './costly-routes.ts';
import { type Extracted, extractPlan } from './extract.ts';
import type { PlanRoot, PlanSpace, SearchedSpace } from './plan-table.ts';

/**
 * Checks whether the best plan for the same request would beat `chosen` by more than the model's
 * tolerance if clients routed. The other arguments are those that `chosen` was extracted from.
 */
export function* mayGainByRouting(
  chosen: Extracted,
  { base, space: searched, roots: all }: SearchedSpace,
  { applications, space: { introduced } }: Saturated,
  measured: Measured,
  given: Measured,
): TimeSliced<boolean> {
  const { request } = chosen;
  if (request.objective === 'latency') return false;
  const roots = all.map((root) => behindRelay(searched, root, applications));
  if (roots.every((root) => all.includes(root))) return false;
  const space: PlanSpace = {
    planNodes: searched.planNodes,
    roleOf: (id) => searched.roleOf(id),
    viewOf: (id) =>
      viewComponent(base, introduced, { ...searched.viewOf(id).component, relayed: [] }),
  };
  const tables = yield* tablesWithRouteCosts({ base, space, roots }, measured, given, request);
  const { forest } = yield* extractPlan(tables, given, request);
  return forest.period * (1 + request.model.tolerance) < chosen.forest.period;
}

/** Returns the plans of the component behind the role's relay, or `root` if it has no relay. */
function behindRelay(
  space: PlanSpace,
  root: PlanRoot,
  applications: Saturated['applications'],
): PlanRoot {
  for (const node of space.planNodes(root.plan)) {
    if (node.kind === 'decouple' && applications.get(node.node)?.rule.hidesFromClients)
      return { ...root, plan: node.move };
  }
  return root;
}
