/**
 * The machine-readable outputs of `bench`: the result (`compart/bench@1`), the prediction that is
 * saved before measuring, and the CSV file.
 */

import type { BenchMode, ModeResult, Predicted, SideResult } from '../../../measure/mode-result.ts';
import type { BothSides } from '../../../measure/sides.ts';
import { compareMessages, type Visits } from '../../../measure/visits.ts';

const BENCH_SCHEMA = 'compart/bench@1';

/** The settings that all modes of a benchmark share. */
export interface BenchSetting {
  readonly program: string;
  readonly parameters: Readonly<Record<string, number>>;
  readonly engine: string;
  readonly seed: number;
  /** The cost model behind the predictions. The paced mode counts messages instead. */
  readonly model: string;
}

/** The first mode is at the top level. Further modes have the same shape and go under `also`. */
export function benchDocument(setting: BenchSetting, results: readonly ModeResult[]): object {
  const [first, ...others] = results.map(modeDocument);
  return {
    schema: BENCH_SCHEMA,
    ...setting,
    ...first,
    ...(others.length === 0 ? {} : { also: others }),
  };
}

function modeDocument(result: ModeResult): object {
  const {
    mode,
    batching,
    durability,
    perSecond,
    clients,
    original,
    optimized,
    ratio,
    paceUs,
    share,
    messages,
    doubts,
  } = result;
  return {
    mode,
    batching,
    durability,
    clients,
    ...(perSecond === null ? {} : { perSecond }),
    original: sideDocument(original),
    optimized: sideDocument(optimized),
    ratio: { throughput: ratio.throughput, capacity: ratio.capacity },
    predictedRatio: ratio.predicted,
    messages,
    measured: {
      ratios: ratio.pairs,
      ...(paceUs === null ? {} : { paceUs }),
      ...(share === null ? {} : { share }),
      doubts,
    },
  };
}

function sideDocument(side: SideResult): object {
  const { machines, predicted, throughput, latencyMs, bottleneck, capacity } = side;
  const { problem, ...history } = side.history;
  return {
    machines,
    predicted,
    measured: {
      throughput: throughput.median,
      spread: throughput,
      latencyMs,
      bottleneck,
      capacity,
      nodes: side.nodes,
      windows: side.windows.map(({ nodes: _, ...window }) => window),
      totals: side.totals,
      ...(side.sweep.length === 0 ? {} : { sweep: side.sweep }),
    },
    history: { ...history, ...(problem === null ? {} : { problem }) },
  };
}

export interface BenchPrediction {
  readonly mode: BenchMode;
  readonly predicted: BothSides<Predicted>;
  readonly paceUs: number | null;
  readonly visits: BothSides<readonly Visits[]>;
}

export function predictionDocument(
  setting: BenchSetting,
  { mode, predicted, paceUs, visits }: BenchPrediction,
): object {
  return {
    schema: 'compart/bench-prediction@1',
    ...setting,
    mode,
    ...(paceUs === null ? {} : { paceUs }),
    original: predicted.original,
    optimized: predicted.optimized,
    ratio: predicted.optimized.throughput / predicted.original.throughput,
    messages: compareMessages(visits),
  };
}

/** Formats one CSV row per measurement window. */
export function benchCsv(results: readonly ModeResult[]): string {
  const header = [
    'mode',
    'side',
    'window',
    'clients',
    'throughput',
    'p50Ms',
    'p99Ms',
    'cores',
    'generatorCores',
    'otherCores',
    'busiest',
    'busiestCpuMsPerCommand',
    'retried',
  ];
  const rows = results.flatMap((result) =>
    [result.original, result.optimized].flatMap((side) =>
      side.windows.map((window, at) => {
        const busiest = window.nodes.reduce((most, node) =>
          node.cpuMsPerCommand > most.cpuMsPerCommand ? node : most,
        );
        return [
          result.mode,
          side.side,
          at + 1,
          result.clients[side.side],
          window.throughput.toFixed(2),
          window.latencyMs?.p50 ?? '',
          window.latencyMs?.p99 ?? '',
          window.cores.toFixed(3),
          window.generator.toFixed(3),
          window.others.toFixed(3),
          busiest.name,
          busiest.cpuMsPerCommand.toFixed(4),
          window.retried,
        ];
      }),
    ),
  );
  return [header, ...rows].map((row) => `${row.join(',')}\n`).join('');
}
