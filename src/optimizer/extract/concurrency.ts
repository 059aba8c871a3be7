/**
 * Plans for a given number of concurrent requests (ADR 49).
 *
 * With N requests in flight, a command takes the period of the busiest host plus an Nth of the
 * response time. This is the lower throughput bound of a closed queueing network (Lazowska et al.,
 * "Quantitative System Performance", 1984, chapter 5). Batching comes close to it, because requests
 * travel together.
 */

import { at } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { sorted, sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import { type PlanForest, simplestFirst } from './cheapest-plan.ts';
import { groupGainMin } from './cost-model.ts';
import type { PlanTable } from './plan-table.ts';
import { type Forecast, predictForest } from './predict.ts';
import { type ParetoFront, paretoFrontTimeSliced, sweep } from './throughput.ts';

/** Returns the picoseconds per command that the planned clients add to a plan's period. 0 at the peak. */
export function waitOf(forest: PlanForest): number {
  const { clients } = forest.table.model.load ?? {};
  return clients === undefined ? 0 : (1e9 * predictForest(forest).responseMs) / clients;
}

/** Returns the picoseconds per command under the planned load. */
export const loadedPeriodOf: (forest: PlanForest) => number = memoized(
  (forest: PlanForest) => forest.period + waitOf(forest),
);

/**
 * Returns the plans that compete under the planned load. The response time is no sum over
 * components, so they are each table's own front at the peak.
 */
export function* loadedCandidates(
  tables: readonly PlanTable[],
  machinesMax: number,
): TimeSliced<ParetoFront> {
  const fronts: ParetoFront[] = [];
  for (const table of tables) {
    const periods = sweep([table], machinesMax);
    fronts.push(yield* paretoFrontTimeSliced(periods, machinesMax, machinesMax));
  }
  const points = fronts.flatMap((front) => front.points);
  return { points, complete: fronts.every(({ complete }) => complete) };
}

/** Returns the Pareto front of the candidates under the planned load, by ascending machines. */
export function loadedFront(candidates: readonly PlanForest[]): readonly PlanForest[] {
  const front: PlanForest[] = [];
  for (const forest of sortedBy(candidates, loadedPeriodOf)) {
    if (forest.machines < (front[0]?.machines ?? Infinity)) front.unshift(forest);
  }
  return front;
}

/**
 * Returns the smallest candidate within `tolerance` of the fastest under the cap. Of several on as many
 * machines, it takes the simplest, unless another gains `groupGainMin`.
 */
export function smallestNearFastest(
  candidates: readonly PlanForest[],
  machinesMax: number,
  tolerance: number,
): PlanForest | null {
  const fitting = candidates.filter(({ machines }) => machines <= machinesMax);
  const allowed = sortedBy(fitting, loadedPeriodOf);
  const near = nearFirst(allowed, tolerance);
  const fewest = Math.min(...near.map(({ machines }) => machines));
  const smallest = near.filter(({ machines }) => machines === fewest);
  return sorted(nearFirst(smallest, groupGainMin), simplestFirst)[0] ?? null;
}

/** Returns the plans whose period exceeds the first one's by at most this fraction. */
function nearFirst(plans: readonly PlanForest[], fraction: number): readonly PlanForest[] {
  return plans.filter(
    (each) => loadedPeriodOf(each) <= loadedPeriodOf(at(plans, 0)) * (1 + fraction),
  );
}

/** Returns the fewest concurrent requests with which the plan is faster, or null if it stays slower. */
export function breakEvenClients(original: Forecast, plan: Forecast): number | null {
  const savedMs = (original.periodUs - plan.periodUs) / 1000;
  if (savedMs <= 0) return null;
  return Math.max(1, Math.ceil((plan.responseMs - original.responseMs) / savedMs));
}
