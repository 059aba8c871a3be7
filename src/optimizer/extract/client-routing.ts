/**
 * Predicts the gain of `--route-clients` from a search that did not allow it.
 *
 * Behind a relay, no input comes from a client, so the search has already cut and partitioned that
 * component freely. Its plans, without the relay, are the plans in which clients route.
 */

import type { TimeSliced } from '../../base/time-slice.ts';
import type { FrontierPoint } from '../../language/plan/document.ts';
import { type Introduced, viewComponent } from '../rewrite/component-view.ts';
import type { Measured } from './component-load.ts';
import { outcomeOf, tableWithRouteCosts } from './costly-routes.ts';
import { type Extracted, extractPlan } from './extract.ts';
import type { PlanRoot, PlanSpace, SearchedSpace } from './plan-table.ts';

/**
 * Returns the best plan for the same request if clients routed, or null unless its throughput
 * exceeds that of `chosen` by more than the model's tolerance. The other arguments are those
 * that `chosen` was extracted from.
 */
export function* predictClientRouting(
  chosen: Extracted,
  { base, space: searched, roots: all, introduced }: SearchedSpace & { introduced: Introduced },
  measured: Measured,
  given: Measured,
): TimeSliced<FrontierPoint | null> {
  const { request } = chosen;
  if (request.objective === 'latency') return null;
  const roots = all.map((root) => behindRelay(searched, root));
  if (roots.every((root) => all.includes(root))) return null;
  const space: PlanSpace = {
    planNodes: searched.planNodes,
    viewOf: (id) =>
      viewComponent(base, introduced, { ...searched.viewOf(id).component, relayed: [] }),
  };
  const table = yield* tableWithRouteCosts({ base, space, roots }, measured, given, request);
  const routed = yield* extractPlan([table], given, request);
  const { machines, predicted } = outcomeOf(routed).document.plan;
  const notable =
    outcomeOf(chosen).document.plan.predicted.throughput * (1 + request.model.tolerance);
  return predicted.throughput > notable ? { machines, throughput: predicted.throughput } : null;
}

/** Returns the plans of the component behind the role's relay, or `root` if it has no relay. */
function behindRelay(space: PlanSpace, root: PlanRoot): PlanRoot {
  for (const node of space.planNodes(root.plan)) {
    if (node.kind === 'decouple' && node.rule === 'relay') return { ...root, plan: node.move };
  }
  return root;
}
