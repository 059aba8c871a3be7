/** Presents the latest series of `optimize bench` runs for each plan. */

import { at, defined } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { table, times } from '../markdown-table.ts';
import { matrixFile, type Series, seriesFile } from './data.ts';

/** The shipped protocols whose default plan differs from the original. */
export const defaultPlans: readonly string[] = [
  'paxos.ir',
  'raft.ir',
  '2pc-replicated.ir',
  'voting.ir',
  '2pc.ir',
  '2pc-recovery.ir',
  'verified-kvs.ir',
  'abd.ir',
  'chain.ir',
  'corfu.ir',
  'blob-store.ir',
  'quota.ir',
  'kvs.ir',
  'kvs-causal.ir',
  'kvs-talk.ir',
  'cart.ir',
  'cart-sealed.ir',
];

export const plansWithFlags: readonly string[] = [
  'paxos.ir --no-partition',
  'test/cases/services/accounts.ir --tolerate 1 --log vr',
  'kvs.ir --machines 8 --route-clients',
  'kvs-lww.ir --machines 8 --route-clients',
  'kvs-lww-hot.ir --machines 8 --route-clients',
];

/** A series with the median and the range of its ratios. */
export interface Gain extends Required<Omit<Series, 'groups'>> {
  /** The command without the folder of its program. */
  readonly label: string;
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** The first cell of the matrix measures the default plan of Paxos, so it has that plan's latest series. */
function allSeries(): readonly Series[] {
  const ofPaxos = matrixFile
    .read()
    .filter((run) => run.cell === 'paxos-16' && run.side === 'chosen');
  const { commit, machines, originalMachines, predicted } = at(ofPaxos, ofPaxos.length - 1);
  const headline: Series = {
    command: 'paxos.ir',
    commit,
    machines: [defined(originalMachines, 'a recent run has its original'), machines],
    predicted,
    runs: ofPaxos.filter((run) => run.commit === commit),
  };
  return [...seriesFile.read(), headline];
}

export function latestGain(command: string, recorded: readonly Series[] = allSeries()): Gain {
  const found = recorded.findLast((series) => series.command === command);
  const series = defined(found, `${command} has been measured`);
  const ratios = series.runs.map(({ ratio }) => ratio);
  return {
    ...series,
    label: command.replace(/^\S*\//, ''),
    machines: defined(series.machines, 'a recent series has its processes'),
    predicted: defined(series.predicted, 'a recent series has its prediction'),
    median: median(ratios),
    min: Math.min(...ratios),
    max: Math.max(...ratios),
  };
}

const span = (bounds: readonly number[]): string =>
  bounds.map((bound) => bound.toFixed(2)).join('–');

function intervalOfFirstRun({ runs }: Gain): string {
  const { interval } = at(runs, 0);
  return interval === undefined ? 'not kept' : span(interval);
}

export function gainsTable(): string {
  const rows = [...defaultPlans, ...plansWithFlags].map((command) => {
    const { label, machines, predicted, median, min, max, runs, commit } = latestGain(command);
    const range = runs.length > 1 ? ` (${span([min, max])})` : '';
    const inconclusive = runs.filter(({ verdict }) => verdict === 'inconclusive').length;
    const count = inconclusive > 0 ? `${runs.length} (${inconclusive} inconclusive)` : runs.length;
    return [
      `\`${label}\``,
      machines.join('→'),
      times(predicted),
      times(median) + range,
      count,
      commit,
    ];
  });
  return table(['`optimize bench`', 'Machines', 'Predicted', 'Measured', 'Runs', 'Commit'], rows);
}

/** The headline of the README. */
export function paxosSummary(): string {
  const gain = latestGain('paxos.ir');
  const { median, min, max, machines, runs } = gain;
  const basis =
    runs.length === 1
      ? `one run, with a 95 % interval of ${intervalOfFirstRun(gain)}`
      : `the median of ${runs.length} runs, which range from ${times(min)} to ${times(max)}`;
  return [
    `With 16-byte values, the optimized Paxos measured **${times(median)}** the original's capacity, on ${machines[1]}`,
    `machines instead of ${machines[0]}. That is ${basis}.`,
  ].join('\n');
}
