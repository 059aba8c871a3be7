/**
 * Extraction: selects the best plan in the searched space for an objective, and computes the Pareto
 * front of machines against throughput.
 */

import { at } from '../../base/assert.ts';
import { compareNumbers, sorted, sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import { machinesOf } from '../../language/ir/size.ts';
import type { Objective } from '../../language/plan/document.ts';
import { baselineOf } from './baseline.ts';
import { type PlanForest, secondCheapestForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import { type CostModel, toleranceOf } from './cost-model.ts';
import { searchByLatencyTimeSliced } from './latency.ts';
import { originalForest } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { predictForest } from './predict.ts';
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
  /** The second-best plan under the cap, or null if there is none. */
  readonly runnerUp: PlanForest | null;
  /**
   * True if the plan is optimal in the searched space. The dynamic program always is (see
   * `cheapest-plan.ts`), and the latency search is unless it was cut off. Shared hosts need not be.
   */
  readonly optimal: boolean;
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
 * `tables` has one table for each variant of the program, that of the original first. `given` is the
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
  const { points, complete } = yield* paretoFrontTimeSliced(
    periodSweep,
    FRONT_FACTOR * machinesMax,
    machinesMax,
  );
  const problem = {
    tables,
    request,
    machinesMax,
    period: request.latencyMs === undefined ? baseline.period : Number.POSITIVE_INFINITY,
    periodSweep,
    front: points,
  };
  const { ranked, optimal, latencyBinds = false } = yield* rankWithinLatency(problem);
  const isInterrupted = yield;
  const [best, second] = ranked;
  const forest = best ?? originalForest(at(tables, 0));
  return {
    table: forest.table,
    request,
    machinesMax,
    isCapped: isCapped(request),
    front: best === undefined ? points : withPlan(points, best),
    pointsLeftOut: !complete,
    interrupted: isInterrupted,
    forest,
    reached: best !== undefined,
    runnerUp: second ?? null,
    optimal: optimal && forest.shared === undefined,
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
  /** The picoseconds per command to keep without a target. */
  readonly period: number;
  readonly periodSweep: Sweep;
  readonly front: readonly PlanForest[];
}

interface Ranking {
  /** Plans that meet the cap and the target, best first. Empty if there are none. */
  readonly ranked: readonly PlanForest[];
  readonly optimal: boolean;
  readonly latencyBinds?: boolean;
}

/** Returns the predicted latency without load in milliseconds, which is infinite if no command is answered. */
export function latencyOf(forest: PlanForest): number {
  return predictForest(forest).prediction.latencyMs ?? Number.POSITIVE_INFINITY;
}

/** Latency is no sum over components. If the best plan is too slow, the enumerated ones compete. */
function* rankWithinLatency(problem: Problem): TimeSliced<Ranking> {
  const { request, tables, machinesMax } = problem;
  const { latencyMs, objective, target } = request;
  const free = yield* rankPlans(problem);
  if (latencyMs === undefined) return free;
  const isPrompt = (forest: PlanForest): boolean => latencyOf(forest) <= latencyMs;
  if (free.ranked.slice(0, 1).every(isPrompt))
    return { ...free, ranked: free.ranked.filter(isPrompt) };
  const fastest = tables.flatMap(
    (table) => fastestWithin(sweep([table], machinesMax), machinesMax) ?? [],
  );
  const { ranked } = yield* rankByLatency({
    ...problem,
    front: [...problem.front, ...fastest],
    machinesMax: isCapped(request) ? machinesMax : Number.POSITIVE_INFINITY,
  });
  const smallestFirst = sortedBy(ranked.filter(isPrompt), ({ machines }) => machines);
  const maximizes = objective === 'throughput' && target === null;
  const best = maximizes ? sortedBy(smallestFirst, ({ period }) => period) : smallestFirst;
  return { ranked: best, optimal: false, latencyBinds: true };
}

function* rankPlans(problem: Problem): TimeSliced<Ranking> {
  const { request, machinesMax, tables } = problem;
  const { objective, target } = request;
  if (objective === 'latency') return yield* rankByLatency(problem);
  if (objective === 'throughput' && target === null) {
    return { ranked: rankByThroughput(problem), optimal: true };
  }
  // All machines have the same price, so the fewest machines also cost the fewest dollars.
  const period = target === null ? problem.period : PICOSECONDS_PER_SECOND / target;
  const cap = isCapped(request) ? machinesMax : Number.POSITIVE_INFINITY;
  // Of the plans with the fewest machines, only the fastest is not dominated.
  const fewest = cheapestPlan(tables, period)?.machines;
  const fastest = fewest === undefined ? null : fastestWithin(sweep(tables, fewest), fewest);
  const shortest = Math.min(period, fastest?.period ?? period);
  const slowest = Math.min(
    period,
    shortest * (1 + toleranceOf(request.model, request.machinesMax)),
  );
  const ranked = withFewestNodes(cheapestAt(tables, shortest, cap), tables, slowest);
  const fitsUnchanged = target === null && originalForest(at(tables, 0)).machines <= cap;
  if (ranked.length > 0 || !fitsUnchanged) return { ranked, optimal: true };
  // Buckets take some of the original's throughput, which no allowed rewrite may win back.
  return { ranked: rankByThroughput(problem), optimal: true };
}

/**
 * Returns the best plan and a runner-up. Machines are spent only on gains above the model's
 * tolerance, so the best plan is the smallest one within the tolerance of the fastest. If it does
 * not beat the original by the tolerance either, the original is best. A larger plan that was passed
 * over in this way is the runner-up.
 */
function rankByThroughput({
  tables,
  request,
  machinesMax,
  periodSweep,
  period: baseline,
}: Problem): readonly PlanForest[] {
  const best = fastestWithin(periodSweep, machinesMax);
  if (best === null) return [];
  // Winning back what the buckets cost is no reason for a plan that serves less on each machine.
  const root = originalForest(at(tables, 0));
  const rootServesMore =
    !root.table.sharedOn && root.period * root.machines < best.period * best.machines;
  const original = rootServesMore ? Math.max(baseline, root.period) : baseline;
  const margin = 1 + toleranceOf(request.model, request.machinesMax);
  const smallestNear = ({ period }: PlanForest): PlanForest => {
    // A plan with shared hosts is smaller than the original, but that is no reason to accept a slower one.
    const slowest = Math.min(period * margin, period <= original ? original : Infinity);
    const machines = cheapestPlan(tables, slowest)?.machines ?? machinesMax;
    return fastestWithin(periodSweep, machines) ?? best;
  };
  const nearBest = smallestNear(best);
  const nearThat = smallestNear(nearBest);
  const isOriginal = fastestWithin(periodSweep, nearThat.machines - 1) === null;
  const keepsOriginal = isOriginal && nearThat.machines < nearBest.machines;
  const chosen = keepsOriginal ? nearThat : nearBest;
  const larger = keepsOriginal ? nearBest : best;
  const [first, second] = cheapestAt(tables, chosen.period, machinesMax);
  const next = chosen.machines < larger.machines ? larger : second;
  const ranked = [first, next].filter((forest) => forest !== undefined);
  const slowest = Math.min(best.period * margin, chosen.period <= original ? original : Infinity);
  return withFewestNodes(ranked, tables, slowest);
}

/**
 * More groups on the same hosts are packed more evenly, but have smaller batches and more timers. So a
 * plan with fewer nodes goes first, if it needs no more machines and meets the period `slowest`.
 */
function withFewestNodes(
  ranked: readonly PlanForest[],
  tables: readonly PlanTable[],
  slowest: number,
): readonly PlanForest[] {
  const [first] = ranked;
  if (first?.shared === undefined) return ranked;
  const nodesOf = (forest: PlanForest): number =>
    forest.shared ? machinesOf(forest.table.searched.base) : forest.machines;
  const others = cheapestOfEach(tables, slowest).filter(
    (each) => each.machines <= first.machines && nodesOf(each) < nodesOf(first),
  );
  const [simplest] = sortedBy(others, nodesOf);
  return simplest === undefined ? ranked : [simplest, first];
}

/** Returns the two cheapest plans for a period, as far as they fit under the cap. */
function cheapestAt(
  tables: readonly PlanTable[],
  period: number,
  cap: number,
): readonly PlanForest[] {
  const [first, ...others] = cheapestOfEach(tables, period);
  if (first === undefined) return [];
  const seconds = [secondCheapestForest(first.table, period) ?? [], others].flat();
  const [second] = sortedBy(seconds, ({ machines }) => machines);
  return [first, ...(second ? [second] : [])].filter((forest) => forest.machines <= cap);
}

/** Only the original's cuts are enumerated. A design adds a hop, so it helps only to meet a target. */
function* rankByLatency({ tables, request, machinesMax, front }: Problem): TimeSliced<Ranking> {
  const period =
    request.target === null ? Number.POSITIVE_INFINITY : PICOSECONDS_PER_SECOND / request.target;
  const { ranked, complete } = yield* searchByLatencyTimeSliced(at(tables, 0), {
    cap: machinesMax,
    period,
    tolerance: toleranceOf(request.model, request.machinesMax),
    latencyOf: (forest) => predictForest(forest).prediction.latencyMs ?? 0,
    known: [...front, ...cheapestOfEach(tables.slice(1), period)],
  });
  return { ranked, optimal: complete };
}
