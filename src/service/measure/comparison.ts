/**
 * Compares the capacity of a plan with that of its original. The field names appear in the
 * `compart/bench@1` document.
 */
import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import type { CapacityRun, Trial } from './capacity.ts';
import { estimateRatio, median } from './statistics.ts';
import type { NodeMetrics, WindowMetrics } from './window.ts';

const sideNames = ['original', 'optimized'] as const;
type Side = (typeof sideNames)[number];
type BothSides<T> = Readonly<Record<Side, T>>;

/** A load, with its rate and latency scaled to a whole core per process. */
export interface LoadPoint {
  readonly clients: number;
  readonly throughput: number;
  readonly latencyMs: { readonly p50: number; readonly p99: number };
}

export interface Measured {
  /** Commands per second with one core per process: the trimmed geometric mean of the rounds. */
  readonly capacity: number;
  /** Commands per second without a throttle, when all processes share this machine. */
  readonly throughput: number;
  /** The latency of a single client, without a throttle. Absent if it was not measured. */
  readonly latencyMs?: LoadPoint['latencyMs'];
  /** The role of the process with the most CPU time per command. */
  readonly bottleneck: string;
  /** The part of its share that this process used, from 0 to 1. */
  readonly saturation: number;
  /** Summed over all processes. */
  readonly cpuMsPerCommand: number;
  /** For each process, the medians over the rounds. */
  readonly nodes: readonly NodeMetrics[];
  /** The loads below saturation, in ascending order, and one point for each round. */
  readonly sweep: readonly LoadPoint[];
  readonly rounds: readonly LoadPoint[];
}

export type Verdict = 'faster' | 'same' | 'slower' | 'inconclusive';

export interface Comparison {
  readonly verdict: Verdict;
  /** The plan over the original. `interval` is the 95 % confidence interval of `capacity`. */
  readonly ratio: {
    readonly capacity: number;
    readonly interval?: readonly [number, number];
    readonly throughput: number;
  };
  readonly sides: BothSides<Measured>;
  /** The reasons why the verdict is `inconclusive`. */
  readonly obstacles: readonly string[];
  /** Observations that qualify the figures, but leave the verdict valid. */
  readonly notes: readonly string[];
}

/** Capacities that differ by less than this factor count as the same. */
const sameWithin = 1.1;
/** A busiest process that used less of its share than this was not the limit. */
const saturationMin = 0.8;
/** Above these utilizations, the machine or the load generator may have been the limit. */
const machineUsageMax = 0.92;
const generatorCoresMax = 0.85;
/** The warm-up makes commands cheaper, so a rise by this factor is no noise. */
const slowdownMax = 1.5;
/** Rounds whose rates rise steadily, and by more than this factor, began before the code was optimized. */
const speedupMax = 1.3;

const nouns: BothSides<string> = { original: 'the original', optimized: 'the plan' };

/**
 * Compares the complete rounds of a run of the original and the plan, in that order, on a machine
 * with `cores` cores. Returns null if no round is complete.
 */
export function compare(run: CapacityRun, cores: number): Comparison | null {
  const { trials, share, isLatencyBound = false } = run;
  const rounds = Math.min(...trials.map(({ windows }) => windows.length));
  if (rounds === 0) return null;
  const complete = (trial: Trial): Trial => ({ ...trial, windows: trial.windows.slice(0, rounds) });
  const both = { original: complete(at(trials, 0)), optimized: complete(at(trials, 1)) };
  const original = summarize(both.original, share);
  const optimized = summarize(both.optimized, share);
  const sides = { original, optimized };
  const { mean, interval } = estimateRatio(
    optimized.rounds.map((each, round) => each.throughput / at(original.rounds, round).throughput),
  );
  const found = sideNames.map((side) =>
    observationsOf(side, both[side], sides[side], { cores, isLatencyBound }),
  );
  const disturbances = found.flatMap(({ obstacles }) => obstacles);
  const verdict = disturbances.length > 0 ? 'inconclusive' : verdictOf(interval);
  const whyUnclear =
    interval === null
      ? 'one round gives no interval'
      : 'the rounds differ too much; try more --repeats, a longer --duration or a quieter machine';
  const isUsable = interval?.every(Number.isFinite) === true;
  return {
    verdict,
    ratio: {
      capacity: Number.isFinite(mean) ? mean : 0,
      ...(isUsable ? { interval } : {}),
      throughput: optimized.throughput / original.throughput,
    },
    sides,
    obstacles:
      verdict === 'inconclusive' && disturbances.length === 0 ? [whyUnclear] : disturbances,
    notes: found.flatMap(({ notes }) => notes),
  };
}

function verdictOf(interval: readonly [number, number] | null): Verdict {
  if (interval === null) return 'inconclusive';
  const [low, high] = interval;
  if (low >= 1 / sameWithin && high <= sameWithin) return 'same';
  if (low > 1) return 'faster';
  return high < 1 ? 'slower' : 'inconclusive';
}

function observationsOf(
  side: Side,
  { cold, windows }: Trial,
  { saturation }: Measured,
  { cores, isLatencyBound }: { readonly cores: number; readonly isLatencyBound: boolean },
): Pick<Comparison, 'obstacles' | 'notes'> {
  const obstacles: string[] = [];
  const notes: string[] = [];
  const name = nouns[side];
  const typical = (of: (window: WindowMetrics) => number): number => median(windows.map(of));
  if (windows.some(({ commands }) => commands === 0)) {
    obstacles.push(`${name} answered no command in a round; use a longer --duration`);
  } else if (isLatencyBound) {
    const isCrowded = typical(({ machineCores }) => machineCores) > machineUsageMax * cores;
    if (isCrowded)
      notes.push(`${name} used all ${cores} cores, so it would be faster on a cluster`);
  } else if (saturation < saturationMin) {
    const used = `the busiest process of ${name} used only ${Math.round(saturation * 100)} % of its share`;
    // The cores that the side would use if its busiest process had its whole share.
    const needed = typical((each) => each.totalCores + each.generatorCores) / saturation;
    if (typical(({ machineCores }) => machineCores) > machineUsageMax * cores) {
      obstacles.push(`the machine was too busy: ${used}; stop other work or lower --cap`);
    } else if (typical(({ generatorCores }) => generatorCores) > generatorCoresMax) {
      obstacles.push(`the load generator was the limit: ${used}; lower --cap`);
    } else if (needed > cores) {
      obstacles.push(`the shares do not fit on ${cores} cores: ${used}; lower --cap`);
    } else notes.push(`${used}, so it waited for the disk or had too few --clients`);
  }
  const retried = sum(windows.map((each) => each.retried));
  if (retried > 0) notes.push(`clients of ${name} retried ${retried} requests`);
  const slowdown = cold === null ? 1 : typical(cpuPerCommand) / cpuPerCommand(cold);
  if (Number.isFinite(slowdown) && slowdown > slowdownMax) {
    const rise = `the CPU time per command of ${name} rose ${slowdown.toFixed(1)}x during the run`;
    notes.push(`${rise}; if its state grows, compare with few --clients and a short --warmup`);
  }
  if (isWarmingUp(windows)) {
    notes.push(`${name} was still getting faster during the rounds; use a longer --warmup`);
  }
  return { obstacles, notes };
}

/** Compares the halves of the rounds. Noise alone separates halves of three in one run of twenty. */
function isWarmingUp(windows: readonly WindowMetrics[]): boolean {
  const rates = windows.map(({ throughput }) => throughput);
  const half = Math.floor(rates.length / 2);
  if (half < 3) return false;
  const [early, late] = [rates.slice(0, half), rates.slice(-half)];
  return Math.min(...late) > Math.max(...early) && median(late) > speedupMax * median(early);
}

function cpuPerCommand({ totalCores, throughput }: WindowMetrics): number {
  return totalCores / throughput;
}

function summarize(trial: Trial, share: number): Measured {
  const { windows, unthrottled, unloaded } = trial;
  const nodes = medianNodes(windows);
  const busiest = nodes.reduce((a, b) => (b.cpuMsPerCommand > a.cpuMsPerCommand ? b : a));
  const pointOf = ({ clients, throughput, latencyMs }: WindowMetrics): LoadPoint => ({
    clients,
    throughput: throughput / share,
    latencyMs: { p50: (latencyMs?.p50 ?? 0) * share, p99: (latencyMs?.p99 ?? 0) * share },
  });
  const rounds = windows.map(pointOf);
  const latency = unloaded?.latencyMs ?? null;
  return {
    capacity: estimateRatio(rounds.map(({ throughput }) => throughput)).mean,
    throughput: unthrottled?.throughput ?? 0,
    ...(latency === null ? {} : { latencyMs: { p50: latency.p50, p99: latency.p99 } }),
    bottleneck: busiest.role,
    saturation: Math.min(1, median(windows.map(({ busiestCores }) => busiestCores)) / share),
    cpuMsPerCommand: sum(
      nodes.filter(({ name, host }) => name === host).map((each) => each.cpuMsPerCommand),
    ),
    nodes,
    sweep: trial.sweep.filter(({ commands }) => commands > 0).map(pointOf),
    rounds,
  };
}

function medianNodes(windows: readonly WindowMetrics[]): readonly NodeMetrics[] {
  const all = windows.flatMap(({ nodes }) => nodes);
  return Array.from(groupBy(all, ({ name }) => name).values(), (group) => {
    const of = (metric: (node: NodeMetrics) => number): number => median(group.map(metric));
    return {
      ...at(group, 0),
      cpuMsPerCommand: of((node) => node.cpuMsPerCommand),
      messagesPerCommand: of((node) => node.messagesPerCommand),
      batchesPerCommand: of((node) => node.batchesPerCommand),
      flushesPerCommand: of((node) => node.flushesPerCommand),
      residentBytes: of((node) => node.residentBytes),
    };
  });
}

/** Returns the CPU time per command of each role's busiest process, in microseconds. */
export function roleTimes({ nodes }: Pick<Measured, 'nodes'>): ReadonlyMap<string, number> {
  const byRole = groupBy(nodes, ({ role }) => role);
  return new Map(
    [...byRole].map(([role, group]) => {
      return [role, 1000 * Math.max(...group.map(({ cpuMsPerCommand }) => cpuMsPerCommand))];
    }),
  );
}
