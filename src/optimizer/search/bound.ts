/**
 * Bounds what cuts and partitions can gain inside a design, before any rule has been tried on it.
 *
 * The bound is the result of extraction if the work of every role divided evenly, at no cost. Each
 * replica executes every command, so a rewrite can take only its sends and its declared functions.
 */

import { sum } from '../../base/collections.ts';
import { hasJavaScript } from '../../language/ir/schema.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { isRefined, type PlanForest } from '../extract/cheapest-plan.ts';
import { loadedPeriodOf, waitOf } from '../extract/concurrency.ts';
import { NO_WORK, timeOf, toleranceOf, type Work } from '../extract/cost-model.ts';
import { type Extracted, toleranceBeside } from '../extract/extract.ts';
import { originalForest } from '../extract/place.ts';
import {
  type Leaf,
  type PlanTable,
  packingOnlyRefined,
  withEvenPartitions,
} from '../extract/plan-table.ts';
import { cheapestPlan, fastestWithin, sweep } from '../extract/throughput.ts';
import type { Expansion } from './expansions.ts';

/** Returns the table whose plans bound those of a design. They cannot be lowered. */
export function idealTable(uncut: PlanTable, expansion: Expansion): PlanTable {
  const { terms, counts = [], program } = expansion;
  const divisibleShare = (leaf: Leaf): number => {
    const { role } = leaf.view.component;
    // The number of batchers is chosen anyway.
    if (counts.some((count) => count.role === role)) return 0;
    if (terms.every((term) => term.role !== role)) return 1;
    // The call of a class reads and writes the state, so no rewrite can move it.
    const functions = hasJavaScript(program) ? 0 : leaf.load.functionTime;
    return (1e6 * (functions + timeOf(sendingWork(leaf), uncut.model.work))) / leaf.picoseconds;
  };
  return packingOnlyRefined(withEvenPartitions(uncut, divisibleShare));
}

function sendingWork({ view, load: { work, sent = {} } }: Leaf): Work {
  const toOthers = view.component.clauses.filter(({ head }) => head.destination?.kind !== 'me');
  const byte = sum(toOthers.map(({ id }) => sent[id]?.bytes ?? 0));
  return { ...NO_WORK, send: work.send, toClient: work.toClient, held: work.held, byte };
}

/** Returns the fastest plan within the limit, or else the smallest one that is fast enough. */
export function bestOf(tables: readonly PlanTable[], best: Extracted): PlanForest | null {
  const { request, periodMax, isCapped, machinesMax } = best;
  const needed = maximizesThroughput(request)
    ? machinesMax
    : cheapestPlan(tables, periodMax)?.machines;
  if (needed === undefined || (isCapped && needed > machinesMax)) return null;
  return fastestWithin(sweep(tables, needed), needed);
}

/** Checks whether the bound leaves room for a plan that extraction would prefer to `best`. */
export function mayWin(ideal: PlanTable, uncut: PlanTable, best: Extracted): boolean {
  const { forest, request, reached, periodMax } = best;
  const cap = best.isCapped ? best.machinesMax : Infinity;
  const needsFewer = (period: number, machinesMax: number): boolean => {
    const machinesOf = (table: PlanTable) =>
      cheapestPlan([table], period, machinesMax)?.machines ?? Infinity;
    return machinesOf(ideal) < machinesOf(uncut);
  };
  if (!reached) return needsFewer(periodMax, cap);
  const { machines } = forest;
  // No cut shortens the wait of the planned clients, so the design has this period left.
  const period = loadedPeriodOf(forest) - waitOf(originalForest(uncut));
  if (!isRefined(forest)) {
    // Refinements must gain more than the tolerance, or reach the target on fewer machines.
    const margin = 1 + toleranceOf(request.model, request.machinesMax);
    const clearlyFaster = period - loadedPeriodOf(forest) * (1 - 1 / margin) - 1;
    if (maximizesThroughput(request)) return needsFewer(clearlyFaster, cap);
    return needsFewer(clearlyFaster, machines) || needsFewer(periodMax, machines - 1);
  }
  // A faster plan on as many machines always wins.
  if (needsFewer(period - 1, machines)) return true;
  // A smaller plan wins if it reaches the target.
  if (!maximizesThroughput(request)) return needsFewer(periodMax, machines - 1);
  // A larger plan must gain more than the tolerance, and a smaller one may lose that much.
  const tolerance = toleranceBeside(forest, request);
  const slack = loadedPeriodOf(forest) * tolerance;
  const shortest = (table: PlanTable) =>
    fastestWithin(sweep([table], cap), cap)?.period ?? Infinity;
  const isFaster = shortest(ideal) < Math.min(period - slack / (1 + tolerance), shortest(uncut));
  return isFaster || needsFewer(period + slack, machines - 1);
}
