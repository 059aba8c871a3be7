/**
 * Extraction for programs whose partitioning keys may call a function with a declared cost.
 *
 * The sender computes a route, so its time depends on how the receiver is partitioned, and the
 * dynamic program of `cheapest-plan.ts` cannot express that. Instead, a set of expensive routes is
 * fixed for each extraction. Their senders pay for them, and all others are excluded. The set
 * starts with all routes and shrinks to those that the plan uses, and that plan competes with the
 * best one without any. With several expensive routes, this need not find the best subset.
 */

import type { TimeSliced } from '../../base/time-slice.ts';
import type { NodeId } from '../../egraph/ids.ts';
import type { Measured } from './component-load.ts';
import { type ExtractRequest, extractPlan } from './extract.ts';
import { declaresCosts, evaluationTimer, type RouteTimes } from './function-time.ts';
import { stepsOf } from './place.ts';
import {
  leavesOf,
  type PlanTable,
  planTable,
  type SearchedSpace,
  spaceWithout,
} from './plan-table.ts';

/** Like `planTable`. If the best plan has expensive routes, a second table has them and their costs. */
export function* tablesWithRouteCosts(
  searched: SearchedSpace,
  measured: Measured,
  given: Measured,
  request: ExtractRequest,
): TimeSliced<readonly PlanTable[]> {
  const whole = yield* planTable(searched, measured, request.model);
  const routes = declaresCosts(searched.base) ? costlyRoutes(whole) : new Map<NodeId, RouteTimes>();
  if (routes.size === 0) return [whole];
  const tableWith = (allowed: readonly NodeId[]): TimeSliced<PlanTable> => {
    const routeTimes = new Map<string, number>();
    for (const [channel, time] of allowed.flatMap((node) => [...(routes.get(node) ?? [])])) {
      routeTimes.set(channel, Math.max(time, routeTimes.get(channel) ?? 0));
    }
    const isExcluded = (node: NodeId): boolean => routes.has(node) && !allowed.includes(node);
    const space = spaceWithout(searched.space, isExcluded);
    const loads = { ...measured, routeTimes };
    return planTable({ ...searched, space }, loads, request.model);
  };
  const free = yield* tableWith([]);
  for (let allowed = [...routes.keys()]; allowed.length > 0; ) {
    const paid = yield* tableWith(allowed);
    const { forest } = yield* extractPlan([paid], given, request);
    const used = stepsOf(forest).flatMap(({ node }) => (routes.has(node) ? [node] : []));
    if (used.length === allowed.length) return [free, paid];
    allowed = used;
  }
  return [free];
}

/** Returns the partitionings whose keys take time to compute, with the channels that they route. */
function costlyRoutes(table: PlanTable): ReadonlyMap<NodeId, RouteTimes> {
  const timeOf = evaluationTimer(table.searched.base.functions);
  const nodes = table.roles.flatMap((role) => role.classes.flatMap((each) => each.nodes));
  const forwards = nodes.flatMap((node) => (node.kind === 'cut' ? node.forwards : []));
  const found = new Map<NodeId, RouteTimes>();
  for (const { partitioning, load, view } of leavesOf(table)) {
    if (partitioning === null) continue;
    const times = new Map<string, number>();
    for (const { channel } of load.arrivals) {
      const key = partitioning.policy[channel] ?? [];
      const time = timeOf(key.filter((term) => typeof term !== 'number'));
      if (time === 0) continue;
      // Behind a relay, the route belongs to the forwards that carry the channel's messages.
      const carriers = view.component.relayed.includes(channel)
        ? forwards.filter(({ relays }) => relays === channel).map(({ name }) => name)
        : [channel];
      for (const name of carriers) times.set(name, time);
    }
    if (times.size > 0) found.set(partitioning.node, times);
  }
  return found;
}
