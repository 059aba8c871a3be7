/**
 * Finds the fastest plan under a machine cap, and the Pareto front of machines against throughput.
 *
 * The cheapest plan changes only at periods where some component needs another process. The machine
 * count does not increase with the period, so binary search over these breakpoints finds the exact
 * optimum. Plans with shared hosts compete too, but those are packed greedily.
 */

import { memoized } from '../../base/memoized.ts';
import { compareNumbers, sorted, sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { PlanForest } from './cheapest-plan.ts';
import { gatewayTimeOf } from './cost-model.ts';
import type { PlanTable } from './plan-table.ts';
import { breakpointsOf, fewestNodes } from './service-counts.ts';
import { cheapestShared, fewestSharedHosts, sharedPeriods } from './shared-hosts.ts';

/** Returns the cheapest plan of any table that meets `period`, or null if none has at most `machinesMax`. */
export function cheapestPlan(
  tables: readonly PlanTable[],
  period: number,
  machinesMax: number = Infinity,
): PlanForest | null {
  // Packing is slow, so the most promising table goes first, and limits the others.
  const boundOf = (table: PlanTable): number =>
    Math.min(
      cheapestApartOf(table)(period)?.machines ?? Infinity,
      fewestSharedHosts(table, period),
    );
  let fewest = machinesMax;
  for (const table of sortedBy(tables, boundOf)) {
    fewest = cheapestOfEach([table], period, fewest)[0]?.machines ?? fewest;
  }
  return cheapestOfEach(tables, period, fewest)[0] ?? null;
}

/**
 * Returns each table's cheapest plans for `period` on at most `machinesMax`, with and without shared hosts,
 * best first. Ties go to the plans without, and then to the earlier table.
 */
export function cheapestOfEach(
  tables: readonly PlanTable[],
  period: number,
  machinesMax: number = Infinity,
): readonly PlanForest[] {
  const apart = tables.flatMap((table) => cheapestApartOf(table)(period) ?? []);
  const shared = tables.flatMap((table) => cheapestShared(table, period, machinesMax) ?? []);
  const fitting = [...apart, ...shared].filter(({ machines }) => machines <= machinesMax);
  return sortedBy(fitting, ({ machines }) => machines);
}

type PlanByPeriod = (period: number) => PlanForest | null;

/** The cheapest plan for a period is also the cheapest for any shorter one that it meets. */
const cheapestApartOf = memoized((table: PlanTable): PlanByPeriod => {
  const known: { readonly forest: PlanForest; readonly periodMax: number }[] = [];
  let tooShort = -1;
  return (period) => {
    if (period <= tooShort) return null;
    const entry = known.find(
      ({ forest, periodMax }) => forest.period <= period && period <= periodMax,
    );
    if (entry !== undefined) return entry.forest;
    const forest = fewestNodes(table, period);
    if (forest === null || forest.period > period) {
      tooShort = period;
      return null;
    }
    known.push({ forest, periodMax: period });
    return forest;
  };
});

/** The cheapest plan at each breakpoint, computed lazily and cached. */
export interface Sweep {
  /** The breakpoints in picoseconds per command, ascending. */
  readonly periods: readonly number[];
  /** Returns the cheapest plan at `periods[index]`, or null if none fits the sweep's machines. */
  readonly at: (index: number) => PlanForest | null;
}

/** Collects the breakpoints of all process counts that fit in `machinesMax` machines. */
export function sweep(tables: readonly PlanTable[], machinesMax: number): Sweep {
  const found = new Set(
    tables.flatMap((table) => [
      ...breakpointsOf(table, machinesMax),
      ...sharedPeriods(table, machinesMax),
      1e6 * gatewayTimeOf(table.model),
    ]),
  );
  const periods = sorted(found, compareNumbers);
  const cache = new Map<number, PlanForest | null>();
  const at = (index: number): PlanForest | null => {
    const cached = cache.get(index);
    if (cached !== undefined) return cached;
    const forest = cheapestPlan(tables, periods[index] ?? 0, machinesMax);
    cache.set(index, forest);
    return forest;
  };
  return { periods, at };
}

/** Returns the cheapest of the plans with the highest throughput, or null if none fits the cap. */
export function fastestWithin(sweep: Sweep, machinesMax: number): PlanForest | null {
  const fits = (at: number): boolean => {
    const forest = sweep.at(at);
    return forest !== null && forest.machines <= machinesMax;
  };
  let to = sweep.periods.length - 1;
  if (to < 0 || !fits(to)) return null;
  for (let from = 0; from < to; ) {
    const middle = (from + to) >> 1;
    if (fits(middle)) to = middle;
    else from = middle + 1;
  }
  return sweep.at(to);
}

/**
 * A longer Pareto front is sampled at about this many points. Each takes about twenty plan
 * searches.
 */
const frontPointsMax = 48;

export interface ParetoFront {
  readonly points: readonly PlanForest[];
  /** False if an interruption left points out. */
  readonly complete: boolean;
}

/**
 * Returns the Pareto front by ascending machines, up to the cap. A front that spans more than
 * `frontPointsMax` machine counts is sampled on a logarithmic scale, downwards from the fastest
 * plan.
 *
 * Each time slice adds one point. After an interruption, it adds only the fastest plan under `cap`
 * and the smallest plan.
 */
export function* paretoFrontTimeSliced(
  sweep: Sweep,
  machinesMax: number,
  cap: number,
): TimeSliced<ParetoFront> {
  const fastest = fastestWithin(sweep, machinesMax);
  if (fastest === null) return { points: [], complete: true };
  const most = fastest.machines;
  const fewest = sweep.at(sweep.periods.length - 1)?.machines ?? most;
  const isFine = most - fewest <= frontPointsMax;
  const factor = (fewest / most) ** (1 / frontPointsMax);
  const front: PlanForest[] = [fastest];
  let complete = true;
  // The machines of the latest point. The next point must have fewer.
  let last = most;
  for (;;) {
    const sampled = isFine ? last - 1 : Math.max(Math.floor(last * factor), fewest);
    const planned = Math.min(sampled, last - 1);
    const shortcut = Math.min(last > cap ? cap : fewest, last - 1);
    const isInterrupted = yield;
    const next = isInterrupted ? shortcut : planned;
    if (next < planned) complete = false;
    const forest = fastestWithin(sweep, next);
    if (forest === null) return { points: front.reverse(), complete };
    front.push(forest);
    last = forest.machines;
  }
}
