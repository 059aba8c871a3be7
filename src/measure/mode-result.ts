/** The result of one benchmark mode: medians over the windows of each side, and their ratios. */
import { defined } from '../base/assert.ts';
import { groupBy } from '../base/collections.ts';
import type { Prediction } from '../plan/document.ts';
import type { HistoryVerdict } from './history-check.ts';
import type { LoadTotals } from './load-protocol.ts';
import type { BothSides, Side } from './sides.ts';
import { median, type Spread, spreadOf } from './statistics.ts';
import type { ComparedMessages } from './visits.ts';
import type { NodeMetrics, WindowMetrics } from './window.ts';

export const benchModes = ['wall', 'capped', 'paced'] as const;
export type BenchMode = (typeof benchModes)[number];

export type Predicted = Pick<Prediction, 'throughput' | 'bottleneck' | 'latencyMs'>;

export interface SweepPoint {
  readonly clients: number;
  readonly throughput: number;
  readonly p50: number;
  readonly p99: number;
}

export interface SideResult {
  readonly side: Side;
  readonly machines: number;
  readonly predicted: Predicted;
  readonly windows: readonly WindowMetrics[];
  readonly throughput: Spread;
  readonly latencyMs: { readonly p50: number; readonly p99: number };
  /** For each process, the medians over all windows. */
  readonly nodes: readonly NodeMetrics[];
  readonly bottleneck: string;
  /**
   * The commands per second that the busiest process could handle with a whole core. In paced mode
   * this is in virtual time.
   */
  readonly capacity: number;
  readonly totals: LoadTotals;
  readonly history: HistoryVerdict;
  readonly sweep: readonly SweepPoint[];
}

export interface ModeResult {
  readonly mode: BenchMode;
  readonly batching: 'tick' | 'none';
  readonly durability: 'none' | 'group' | 'each';
  readonly clients: BothSides<number>;
  /** Commands per second for an open loop, or null for a closed loop. */
  readonly perSecond: number | null;
  /** Virtual microseconds per message in paced mode, otherwise null. */
  readonly paceUs: number | null;
  /** The fraction of a core per process in capped mode, otherwise null. */
  readonly share: number | null;
  /** Messages per command at the busiest process, counted in the simulator. */
  readonly messages: ComparedMessages;
  readonly original: SideResult;
  readonly optimized: SideResult;
  /** Optimized divided by original. */
  readonly ratio: {
    readonly throughput: number;
    readonly capacity: number;
    /** The throughput ratios of the two windows of each round. */
    readonly pairs: Spread;
    readonly predicted: number;
  };
  /** Measurement warnings, one sentence each (see `warnings.ts`). */
  readonly doubts: readonly string[];
}

/** Returns the median metrics of each process over all windows. */
function medianNodes(windows: readonly WindowMetrics[]): readonly NodeMetrics[] {
  const all = windows.flatMap(({ nodes }) => nodes);
  return Array.from(groupBy(all, ({ name }) => name).values(), (group) => {
    const first = defined(group[0], 'a group is not empty');
    const of = (metric: (node: NodeMetrics) => number): number => median(group.map(metric));
    return {
      ...first,
      cpuMsPerCommand: of((node) => node.cpuMsPerCommand),
      utilization: of((node) => node.utilization),
      messagesPerCommand: of((node) => node.messagesPerCommand),
      residentBytes: of((node) => node.residentBytes),
      pacedLostMs: of((node) => node.pacedLostMs),
    };
  });
}

export interface SideRecord {
  readonly side: Side;
  readonly predicted: Predicted;
  readonly windows: readonly WindowMetrics[];
  readonly totals: LoadTotals;
  readonly history: HistoryVerdict;
  readonly sweep: readonly SweepPoint[];
}

/**
 * Summarizes the windows of one side. The bottleneck is the process with the most CPU time per
 * command or, if `paceUs` is given, with the most messages.
 */
export function sideResult(record: SideRecord, paceUs: number | null): SideResult {
  const { windows } = record;
  const nodes = medianNodes(windows);
  const timeOf = (node: NodeMetrics): number =>
    paceUs === null ? node.cpuMsPerCommand : (node.messagesPerCommand * paceUs) / 1000;
  const busiest = nodes.reduce<NodeMetrics | null>(
    (most, node) => (most === null || timeOf(node) > timeOf(most) ? node : most),
    null,
  );
  const ms = busiest === null ? 0 : timeOf(busiest);
  const latencies = windows.flatMap(({ latencyMs }) => (latencyMs === null ? [] : [latencyMs]));
  return {
    ...record,
    machines: nodes.length,
    throughput: spreadOf(windows.map(({ throughput }) => throughput)),
    latencyMs: {
      p50: median(latencies.map(({ p50 }) => p50)),
      p99: median(latencies.map(({ p99 }) => p99)),
    },
    nodes,
    bottleneck: busiest?.role ?? '',
    capacity: ms === 0 ? 0 : 1000 / ms,
  };
}

/** Compares the two sides. A ratio whose denominator is 0 is reported as 0. */
export function ratioOf(original: SideResult, optimized: SideResult): ModeResult['ratio'] {
  const pairs = original.windows.flatMap((window, at) => {
    const other = optimized.windows[at];
    return other === undefined || window.throughput === 0
      ? []
      : [other.throughput / window.throughput];
  });
  const share = (a: number, b: number): number => (b === 0 ? 0 : a / b);
  return {
    throughput: share(optimized.throughput.median, original.throughput.median),
    capacity: share(optimized.capacity, original.capacity),
    pairs: spreadOf(pairs),
    predicted: share(optimized.predicted.throughput, original.predicted.throughput),
  };
}
