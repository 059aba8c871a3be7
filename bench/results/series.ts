/**
 * Presents the series of `optimize bench` runs that `bench/record-runs.ts` has recorded. Every run of
 * a series is shown, whatever its result.
 */

import { readFileSync } from 'node:fs';
import { defined } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { headerLines, tableLine, times } from '../markdown-table.ts';

/** Consecutive runs of one command. All figures are the plan's capacity over the original's. */
export interface Series {
  /** The arguments of `optimize bench`. */
  readonly command: string;
  readonly commit: string;
  /** The processes and the prediction were not recorded for the oldest runs. */
  readonly machines?: readonly [original: number, plan: number];
  readonly predicted?: number;
  readonly groups?: number;
  readonly runs: readonly {
    readonly ratio: number;
    readonly verdict: string;
    /** The reasons for an `inconclusive` verdict. Older runs lack them. */
    readonly obstacles?: readonly string[];
    /** The part of the machine's time that a hypervisor took. Older runs lack it. */
    readonly stealPercent?: number;
  }[];
}

export const seriesFile: URL = new URL('series.json', import.meta.url);

/** Returns all series, the oldest first. */
export function recordedSeries(): readonly Series[] {
  return JSON.parse(readFileSync(seriesFile, 'utf8'));
}

const ratiosOf = ({ runs }: Series): number[] => runs.map(({ ratio }) => ratio);

/** One run of `optimize bench` at commit 4764d9be, on `paxos.ir` with `bytes(256)` in its workload. */
const largeValues = { predicted: 3.3, ratio: 1.05, interval: [0.63, 1.74] };

/** The latest series of the default plan of Paxos, for the README. */
export function paxosSummary(): string {
  const found = recordedSeries().findLast(({ command }) => command === 'paxos.ir');
  const series = defined(found, 'Paxos has been measured');
  const ratios = ratiosOf(series);
  const range = `${times(Math.min(...ratios))} to ${times(Math.max(...ratios))}`;
  const [before, after] = defined(series.machines, 'new series have their processes');
  return [
    `With 16-byte values, the optimized Paxos measured **${times(median(ratios))}** the original's capacity, on ${after} processes instead of ${before}.`,
    `That is the median of ${series.runs.length} consecutive runs, which range from ${range}.`,
    `The optimizer predicted ${times(defined(series.predicted, 'and their prediction'))}.`,
    '',
    '**That gain holds only for small values, near saturation and without HTTP.** With `bytes(256)` in the',
    `workload, the optimizer promises ${times(largeValues.predicted)} for a plan that measured **${times(largeValues.ratio)}**`,
    `(one run, 95 % interval ${largeValues.interval.join(' to ')}). Run \`bench\` on your own workload.`,
  ].join('\n');
}

const isOfPaxosOrRaft = ({ command }: Series): boolean => /^(paxos|raft)\.ir/.test(command);

/** One row per series of Paxos or Raft. */
export function paxosTable(): string {
  return seriesTable(recordedSeries().filter(isOfPaxosOrRaft));
}

/** One row per series of any other program. */
export function repeatedTable(): string {
  return seriesTable(recordedSeries().filter((series) => !isOfPaxosOrRaft(series)));
}

function seriesTable(allSeries: readonly Series[]): string {
  const header = [
    '`optimize bench`',
    'Commit',
    'Processes',
    'Predicted',
    'Median',
    'Per process',
    'Per group',
    'Runs',
  ];
  const rows = allSeries.map((series) => {
    const { command, commit, machines, predicted, groups, runs } = series;
    const middle = median(ratiosOf(series));
    return [
      `\`${command}\``,
      commit,
      machines?.join(' to ') ?? '',
      predicted === undefined ? '' : times(predicted),
      times(middle),
      machines === undefined ? '' : times((middle * machines[0]) / machines[1]),
      groups === undefined || groups === 1 ? '' : times(middle / groups),
      runs.map(({ ratio, verdict }) => `${times(ratio)} ${verdict}`).join(', '),
    ];
  });
  return [headerLines(header), ...rows.map(tableLine)].join('\n');
}
