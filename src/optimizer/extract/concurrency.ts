/**
 * Plans for a given number of concurrent requests (ADR 49).
 *
 * With N requests in flight, a command takes the period of the busiest host plus an Nth of the
 * response time. This is the lower throughput bound of a closed queueing network (Lazowska et al.,
 * "Quantitative System Performance", 1984, chapter 5). Batching comes close to it, because requests
 * travel together.
 */

import { sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { PlanForest } from './cheapest-plan.ts';
import type { PlanTable } from './plan-table.ts';
import { type Forecast, predictForest } from './predict.ts';
import { type ParetoFront, paretoFrontTimeSliced, sweep } from './throughput.ts';

/** Returns the picoseconds per command that the planned clients add to a plan's period. 0 at the peak. */
export function waitOf(forest: PlanForest): number {
  const { clients } = forest.table.model.load ?? {};
  return clients === undefined ? 0 : (1e9 * predictForest(forest).responseMs) / clients;
}

/** Returns the picoseconds per command under the planned load. */
export function loadedPeriodOf(forest: PlanForest): number {
  return forest.period + waitOf(forest);
}

/**
 * Returns the Pareto front under the planned load. The response time is no sum over components, so
 * the candidates are each table's own front at the peak.
 */
export function* loadedFront(
  tables: readonly PlanTable[],
  machinesMax: number,
): TimeSliced<ParetoFront> {
  const fronts: ParetoFront[] = [];
  for (const table of tables) {
    const periods = sweep([table], machinesMax);
    fronts.push(yield* paretoFrontTimeSliced(periods, machinesMax, machinesMax));
  }
  const rated = fronts
    .flatMap(({ points }) => points)
    .map((forest) => ({ forest, period: loadedPeriodOf(forest) }));
  const fastestFirst = sortedBy(rated, ({ period }) => period);
  const points: PlanForest[] = [];
  for (const { forest } of fastestFirst) {
    if (forest.machines < (points[0]?.machines ?? Infinity)) points.unshift(forest);
  }
  return { points, complete: fronts.every(({ complete }) => complete) };
}

/** Returns the smallest point of the front that is within `tolerance` of the fastest under the cap. */
export function smallestNearFastest(
  front: readonly PlanForest[],
  machinesMax: number,
  tolerance: number,
): PlanForest | null {
  const allowed = front.filter(({ machines }) => machines <= machinesMax);
  const shortest = Math.min(...allowed.map(loadedPeriodOf));
  return allowed.find((forest) => loadedPeriodOf(forest) <= shortest * (1 + tolerance)) ?? null;
}

/** Returns the fewest concurrent requests with which the plan is faster, or null if it stays slower. */
export function breakEvenClients(original: Forecast, plan: Forecast): number | null {
  const savedMs = (original.periodUs - plan.periodUs) / 1000;
  if (savedMs <= 0) return null;
  return Math.max(1, Math.ceil((plan.responseMs - original.responseMs) / savedMs));
}
