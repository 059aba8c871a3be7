/**
 * Extraction: selects the best plan in the searched space for an objective, and computes the Pareto
 * front of machines against throughput.
 */

import { at } from '../../base/assert.ts';
import { compareNumbers, sorted, sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import { groupsOf } from '../../language/ir/size.ts';
import type { Objective } from '../../language/plan/document.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { baselineOf } from './baseline.ts';
import { isRefined, type PlanForest, simplestFirst } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import {
  loadedCandidates,
  loadedFront,
  loadedPeriodOf,
  smallestNearFastest,
} from './concurrency.ts';
import { type CostModel, groupGainMin, toleranceOf } from './cost-model.ts';
import { type LatencyRanking, searchByLatencyTimeSliced } from './latency.ts';
import { originalForest, withoutRefinements } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { predictForest } from './predict.ts';
import { placementGap } from './shared-hosts.ts';
import {
  cheapestOfEach,
  cheapestPlan,
  fastestWithin,
  paretoFrontTimeSliced,
  type Sweep,
  sweep,
} from './throughput.ts';

export interface ExtractRequest {
  readonly objective: Objective;
  readonly model: CostModel;
  /** The machine cap. Null uses three times the original's machines. */
  readonly machinesMax: number | null;
  /**
   * The required throughput in commands per second. If null, the `machines` and `dollars`
   * objectives keep the original's throughput, and the others have no requirement.
   */
  readonly target: number | null;
  /** The highest latency without load, in milliseconds. With it, no throughput needs to be kept. */
  readonly latencyMs?: number;
}

export interface Extracted {
  /** The table of the chosen plan, with its numbers of batchers and groups. */
  readonly table: PlanTable;
  readonly request: ExtractRequest;
  /** The machine cap, with the default applied. */
  readonly machinesMax: number;
  /** False if the request is for the fewest machines that reach a target, without a cap. */
  readonly isCapped: boolean;
  /** The chosen plan, or the original if no plan meets the request. */
  readonly forest: PlanForest;
  /** The Pareto front, by ascending machines up to twice the cap. */
  readonly front: readonly PlanForest[];
  /** True if an interruption left points out of the front. */
  readonly pointsLeftOut: boolean;
  /** True if the caller interrupted the extraction. */
  readonly interrupted: boolean;
  /** False if no plan under the cap reaches the target. */
  readonly reached: boolean;
  /** The most picoseconds per command that the request accepts. */
  readonly periodMax: number;
  /**
   * True if the plan is optimal in the searched space. The dynamic program always is (see
   * `cheapest-plan.ts`), and the latency search is unless it was cut off. A packing of shared hosts is if it
   * meets its bound.
   */
  readonly optimal: boolean;
  /** The most throughput that a better packing could add, as a fraction. */
  readonly placementGap: number;
  /** True if the best plan would be another one without the limit on latency. */
  readonly latencyBinds: boolean;
}

const FRONT_FACTOR = 2;
const DEFAULT_CAP_FACTOR = 3;
export const PICOSECONDS_PER_SECOND = 1e12;

/**
 * Extracts the best plan. An interruption thins out the Pareto front and cuts the latency search
 * short.
 *
 * `tables` has the tables of all branches of the search, that of the original first. `given` is the
 * original before any whole-program pass, which sets the default cap and the throughput to keep.
 */
export function* extractPlan(
  tables: readonly PlanTable[],
  given: Measured,
  request: ExtractRequest,
): TimeSliced<Extracted> {
  const baseline = yield* baselineOf(given, request.model);
  const machinesMax = machineCap(request, baseline.machines);
  const periodSweep = sweep(tables, FRONT_FACTOR * machinesMax);
  const isAtPeak = request.model.load?.clients === undefined;
  const { points, complete } = isAtPeak
    ? yield* paretoFrontTimeSliced(periodSweep, FRONT_FACTOR * machinesMax, machinesMax)
    : yield* loadedCandidates([...new Set([...plainTables(tables), ...tables])], machinesMax);
  const kept = request.latencyMs === undefined ? baseline.period : Infinity;
  const periodMax = request.target === null ? kept : PICOSECONDS_PER_SECOND / request.target;
  const problem = { tables, request, machinesMax, periodMax, periodSweep, front: points };
  const { best, optimal, latencyBinds = false } = yield* chooseWithinLatency(problem);
  const isInterrupted = yield;
  const forest = best ?? originalForest(at(tables, 0));
  const front = isAtPeak ? points : loadedFront(points);
  const gap = isAtPeak && request.objective !== 'latency' ? placementGap(tables, forest) : 0;
  return {
    table: forest.table,
    request,
    machinesMax,
    isCapped: isCapped(request),
    front: best === null || !isAtPeak ? front : withPlan(front, best),
    pointsLeftOut: !complete,
    interrupted: isInterrupted,
    forest,
    reached: best !== null,
    periodMax,
    optimal: optimal && gap === 0,
    placementGap: gap,
    latencyBinds,
  };
}

/** Returns the machine cap for an original with this many machines. */
export function machineCap(request: ExtractRequest, machines: number): number {
  return request.machinesMax ?? DEFAULT_CAP_FACTOR * machines;
}

/**
 * Adds the chosen plan to the front unless it is dominated. A sampled or interrupted front may lack
 * it.
 */
function withPlan(front: readonly PlanForest[], plan: PlanForest): readonly PlanForest[] {
  const isDominated = front.some(
    ({ machines, period }) => machines <= plan.machines && period <= plan.period,
  );
  if (isDominated) return front;
  return sorted([...front, plan], (a, b) => compareNumbers(a.machines, b.machines));
}

/** A target lifts the default cap, except for the `latency` objective. */
export function isCapped({ objective, machinesMax, target }: ExtractRequest): boolean {
  return machinesMax !== null || target === null || objective === 'latency';
}

interface Problem {
  readonly tables: readonly PlanTable[];
  readonly request: ExtractRequest;
  readonly machinesMax: number;
  /** The picoseconds per command of the target, or else those to keep. */
  readonly periodMax: number;
  readonly periodSweep: Sweep;
  /** The Pareto front at the peak. For a number of clients, each table's own. */
  readonly front: readonly PlanForest[];
}

interface Choice {
  /** Null if no plan meets the cap and the target. */
  readonly best: PlanForest | null;
  readonly optimal: boolean;
  readonly latencyBinds?: boolean;
}

/** Returns the predicted latency without load in milliseconds, which is infinite if no command is answered. */
export function latencyOf(forest: PlanForest): number {
  return predictForest(forest).prediction.latencyMs ?? Number.POSITIVE_INFINITY;
}

/** Latency is no sum over components. If the best plan is too slow, the enumerated ones compete. */
function* chooseWithinLatency(problem: Problem): TimeSliced<Choice> {
  const { request, tables, machinesMax } = problem;
  const { latencyMs = Infinity } = request;
  const free = yield* choose(problem);
  const isPrompt = (forest: PlanForest): boolean => latencyOf(forest) <= latencyMs;
  if (latencyMs === Infinity || free.best === null || isPrompt(free.best)) return free;
  const fastest = tables.flatMap(
    (table) => fastestWithin(sweep([table], machinesMax), machinesMax) ?? [],
  );
  const { ranked } = yield* rankByLatency({
    ...problem,
    front: [...problem.front, ...fastest],
    machinesMax: isCapped(request) ? machinesMax : Infinity,
  });
  const smallestFirst = sortedBy(ranked.filter(isPrompt), ({ machines }) => machines);
  const [best = null] = maximizesThroughput(request)
    ? sortedBy(smallestFirst, ({ period }) => period)
    : smallestFirst;
  return { best, optimal: false, latencyBinds: true };
}

function* choose(problem: Problem): TimeSliced<Choice> {
  const { request, machinesMax, tables, periodMax } = problem;
  if (request.objective === 'latency') {
    const { ranked, complete } = yield* rankByLatency(problem);
    return { best: ranked[0] ?? null, optimal: complete };
  }
  if (request.model.load?.clients !== undefined) {
    return { best: refinedOnlyForGain(problem, chooseUnderLoad), optimal: false };
  }
  if (maximizesThroughput(request))
    return { best: refinedOnlyForGain(problem, chooseByThroughput), optimal: true };
  // All machines have the same price, so the fewest machines also cost the fewest dollars.
  const cap = isCapped(request) ? machinesMax : Infinity;
  const fewest = cheapestPlan(tables, periodMax)?.machines ?? Infinity;
  if (fewest < Infinity && fewest <= cap) {
    // Of the plans with the fewest machines, only the fastest is not dominated.
    const shortest = fastestWithin(sweep(tables, fewest), fewest)?.period ?? periodMax;
    const margin = 1 + toleranceOf(request.model, request.machinesMax);
    return {
      best: simplestPlan(tables, fewest, Math.min(periodMax, shortest * margin)),
      optimal: true,
    };
  }
  // Buckets take some of the original's throughput, which no allowed rewrite may win back.
  const fitsUnchanged = request.target === null && originalForest(at(tables, 0)).machines <= cap;
  return { best: fitsUnchanged ? chooseByThroughput(problem) : null, optimal: true };
}

/**
 * A rewritten role runs other code, so the model's errors do not cancel. Its plan must beat the best one
 * without such roles by the tolerance.
 */
function refinedOnlyForGain(
  problem: Problem,
  chooseFrom: (problem: Problem) => PlanForest | null,
): PlanForest | null {
  const { request, machinesMax, front } = problem;
  const best = chooseFrom(problem);
  if (best === null || !isRefined(best)) return best;
  const tables = plainTables(problem.tables);
  const plain = chooseFrom({
    ...problem,
    tables,
    periodSweep: sweep(tables, machinesMax),
    front: front.filter((each) => !isRefined(each)),
  });
  const fitting = [best, ...front.filter(({ machines }) => machines <= machinesMax)];
  const shortest = Math.min(...fitting.map(loadedPeriodOf));
  const margin = 1 + toleranceOf(request.model, request.machinesMax);
  return plain !== null && loadedPeriodOf(plain) <= shortest * margin ? plain : best;
}

/** Only partitions reorder messages, so a table that pays for that has no plain plan of its own. */
function plainTables(tables: readonly PlanTable[]): readonly PlanTable[] {
  return tables.filter(({ inOrder }) => !inOrder).map(withoutRefinements);
}

function chooseUnderLoad({ front, machinesMax, request }: Problem): PlanForest | null {
  return smallestNearFastest(front, machinesMax, toleranceOf(request.model, request.machinesMax));
}

/**
 * Machines are spent only on gains above the model's tolerance, so the best plan is the smallest one
 * within the tolerance of the fastest. If it does not beat the original by the tolerance either, the
 * original is best.
 */
function chooseByThroughput(problem: Problem): PlanForest | null {
  const { tables, request, machinesMax, periodSweep, periodMax: baseline } = problem;
  const best = fastestWithin(periodSweep, machinesMax);
  if (best === null) return null;
  // Winning back what the buckets cost is no reason for more machines than the original has.
  const root = originalForest(at(tables, 0));
  const original = Math.max(baseline, fastestWithin(periodSweep, root.machines)?.period ?? 0);
  const tolerance = toleranceOf(request.model, request.machinesMax);
  const beatsOriginal = ({ period }: PlanForest): boolean => period * (1 + tolerance) < original;
  const margin = 1 + (beatsOriginal(best) ? toleranceBeside(best, request) : tolerance);
  const smallestNear = ({ period }: PlanForest): PlanForest => {
    // A plan with shared hosts is smaller than the original, but that is no reason to accept a slower one.
    const slowest = Math.min(period * margin, period <= original ? original : Infinity);
    const { machines } = cheapestPlan(tables, slowest) ?? best;
    return fastestWithin(periodSweep, machines) ?? best;
  };
  const nearBest = smallestNear(best);
  const nearThat = smallestNear(nearBest);
  const isSmallest = fastestWithin(periodSweep, nearThat.machines - 1) === null;
  // With shared hosts the smallest plan may be far faster than the original, and must not stand in for it.
  const isOriginal = isSmallest && (nearThat.shared === undefined || !beatsOriginal(nearBest));
  const keepsOriginal = isOriginal && nearThat.machines < nearBest.machines;
  const chosen = keepsOriginal ? nearThat : nearBest;
  const slowest = Math.min(best.period * margin, chosen.period <= original ? original : Infinity);
  return simplestPlan(tables, chosen.machines, Math.max(slowest, chosen.period));
}

/** Returns the fraction by which a smaller plan may be slower than this one, and still be preferred. */
export function toleranceBeside({ table }: PlanForest, request: ExtractRequest): number {
  const tolerance = toleranceOf(request.model, request.machinesMax);
  const hasGroups = table.roles.some(({ role }) => groupsOf(table.searched.base, role) > 1);
  return hasGroups ? Math.min(tolerance, groupGainMin) : tolerance;
}

/** Returns the fastest plan on these machines, unless a simpler one meets the period `slowest`. */
function simplestPlan(
  all: readonly PlanTable[],
  machines: number,
  slowest: number,
): PlanForest | null {
  const enough = cheapestOfEach(all, slowest, machines);
  const fewestExtras = Math.min(...enough.map(({ table }) => table.extras ?? 0));
  const tables = all.filter(({ extras = 0 }) => extras <= fewestExtras);
  const found = fastestWithin(sweep(tables, machines), machines);
  const fastest = cheapestPlan(tables, Math.min(slowest, found?.period ?? slowest));
  if (fastest?.shared === undefined) return fastest;
  const others = enough.filter(({ table }) => (table.extras ?? 0) <= fewestExtras);
  return at(sorted([fastest, ...others], simplestFirst), 0);
}

/** Only the original's cuts are enumerated. A design adds a hop, so it helps only to meet a target. */
function rankByLatency({
  tables,
  request,
  machinesMax,
  front,
  periodMax,
}: Problem): TimeSliced<LatencyRanking> {
  const period = request.target === null ? Infinity : periodMax;
  return searchByLatencyTimeSliced(at(tables, 0), {
    cap: machinesMax,
    period,
    tolerance: toleranceOf(request.model, request.machinesMax),
    latencyOf: (forest) => predictForest(forest).prediction.latencyMs ?? 0,
    known: [...front, ...cheapestOfEach(tables, period)],
  });
}
