/**
 * Prices the order of messages. The partitions of a role overtake each other, and a receiver such as a
 * replica then leaves its fast path. That couples two components, which the dynamic program of
 * `cheapest-plan.ts` cannot express. So plans with such partitions have a table of their own.
 */

import type { TimeSliced } from '../../base/time-slice.ts';
import { type Measured, roleLoads } from './component-load.ts';
import { type CostModel, timeOf } from './cost-model.ts';
import { type Cut, type Leaf, leavesOf, type PlanTable, withOnly } from './plan-table.ts';

/** A role depends on the order of its input if reordering raises its time by this factor. */
const slowdownMin = 1.1;

/** Returns the tables whose plans keep the order, and then those that pay for reordered messages. */
export function* tablesWithReordering(
  measured: Measured,
  model: CostModel,
  tablesOf: (loads: Measured) => TimeSliced<readonly PlanTable[]>,
): TimeSliced<readonly PlanTable[]> {
  const { saturation } = measured.profile;
  if (saturation === undefined) return yield* tablesOf(measured);
  const ticks = { ...saturation.ticks, ...saturation.reordered };
  const profile = { ...measured.profile, saturation: { ...saturation, ticks } };
  const slowed = { ...measured, profile };
  const [before, after] = [roleTimes(measured, model), roleTimes(slowed, model)];
  const sensitive = [...after.keys()].filter(
    (role) => (after.get(role) ?? 0) > slowdownMin * (before.get(role) ?? 0),
  );
  const keepsOrder = (node: Leaf | Cut): boolean =>
    node.kind === 'cut' ||
    node.partitioning === null ||
    sensitive.every((role) => role === node.view.component.role);
  const tables = yield* tablesOf(measured);
  if (tables.flatMap(leavesOf).every(keepsOrder)) return tables;
  const ordered = tables.map((table) => withOnly(table, keepsOrder));
  const [inOrder] = ordered;
  const paid = yield* tablesOf(slowed);
  return [...ordered, ...paid.map((table) => ({ ...table, ...(inOrder && { inOrder }) }))];
}

function roleTimes(measured: Measured, model: CostModel): ReadonlyMap<string, number> {
  const loads = [...roleLoads(measured)];
  return new Map(loads.map(([role, { work }]) => [role, timeOf(work, model.work)]));
}
