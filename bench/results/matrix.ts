/** The workloads that `bench/matrix.ts` measures, and what their runs show. */

import { median } from '../../src/service/measure/statistics.ts';
import { table, times } from '../markdown-table.ts';
import { type MatrixRun, matrixFile } from './data.ts';

export interface Cell {
  readonly name: string;
  readonly title: string;
  /** The path of the program, from the repository root. */
  readonly file: string;
  /** Replacements in its workload. */
  readonly edits?: readonly (readonly [before: string, after: string])[];
  readonly flags?: readonly string[];
  /** True if the chosen plan always gets three runs. */
  readonly isHeadline?: true;
}

const paxos = 'protocols/paxos.ir';
const tolerating = ['--tolerate', '1'];

export const cells: readonly Cell[] = [
  ...[16, 256, 4096].map(
    (bytes): Cell => ({
      name: `paxos-${bytes}`,
      title: `Paxos, ${bytes.toLocaleString('en')} bytes`,
      file: paxos,
      edits: [['bytes(16)', `bytes(${bytes})`]],
      isHeadline: true,
    }),
  ),
  { name: 'paxos-f2', title: 'Paxos, f = 2', file: paxos, flags: ['--set', 'f=2'] },
  {
    name: 'paxos-reads',
    title: 'Paxos, 95 % reads',
    file: paxos,
    edits: [
      ['weight 49', 'weight 4'],
      ['weight 50', 'weight 95'],
    ],
  },
  // The most frequent key has 61 % of the commands.
  {
    name: 'paxos-hot',
    title: 'Paxos, a hot key',
    file: paxos,
    edits: [['  keys 100\n', '  keys 100 zipf 2\n']],
  },
  { name: 'raft', title: 'Raft', file: 'protocols/raft.ir' },
  {
    name: 'accounts',
    title: 'accounts.ir',
    file: 'test/cases/services/accounts.ir',
    flags: tolerating,
  },
  { name: 'class', title: 'seats.ts', file: 'test/cases/services/seats.ts', flags: tolerating },
  { name: 'voting', title: 'Voting', file: 'protocols/voting.ir' },
  { name: '2pc', title: '2PC', file: 'protocols/2pc.ir' },
];

/** The runs of one plan. The ratios are its capacity over the original's. */
export interface Side extends Pick<MatrixRun, 'shape' | 'machines' | 'predicted' | 'commit'> {
  readonly median: number;
  readonly ratios: readonly number[];
}

function sideOf(runs: readonly MatrixRun[], side: MatrixRun['side']): Side | null {
  const own = runs.filter((run) => run.side === side);
  const ratios = own.map(({ ratio }) => ratio);
  return own[0] === undefined ? null : { ...own[0], median: median(ratios), ratios };
}

const errorOf = ({ predicted, median }: Side): number => Math.abs(predicted / median - 1);

export interface MatrixRow {
  readonly title: string;
  readonly chosen: Side | null;
  readonly rival: Side | null;
}

/** Returns the runs of the latest commit at which each cell was measured. */
export function matrixRows(
  recorded: readonly MatrixRun[] = matrixFile.read(),
): readonly MatrixRow[] {
  return cells.map(({ name, title }) => {
    const all = recorded.filter(({ cell }) => cell === name);
    const runs = all.filter(({ commit }) => commit === all.at(-1)?.commit);
    return { title, chosen: sideOf(runs, 'chosen'), rival: sideOf(runs, 'rival') };
  });
}

function sideCells(side: Side | null): readonly string[] {
  if (side === null) return ['not measured', '', ''];
  const { shape, machines, predicted, median, ratios } = side;
  const range = [Math.min(...ratios), Math.max(...ratios)].map((each) => each.toFixed(2)).join('–');
  const basis = ratios.length === 1 ? 'one run' : `${range}, ${ratios.length} runs`;
  return [`\`${shape}\` on ${machines}`, times(predicted), `${times(median)} (${basis})`];
}

function errorsOf(sides: readonly (Side | null)[]): string {
  const errors = sides.flatMap((side) => (side === null ? [] : [errorOf(side)]));
  const percent = (fraction: number): string => `${Math.round(100 * fraction)} %`;
  return `${percent(median(errors))} in the median, and ${percent(Math.max(...errors))} at worst`;
}

export function matrixErrors(): string {
  const rows = matrixRows();
  return [
    `The error of the predicted ratio of a chosen plan is ${errorsOf(rows.map(({ chosen }) => chosen))}.`,
    `With the rivals, it is ${errorsOf(rows.flatMap(({ chosen, rival }) => [chosen, rival]))}.`,
  ].join('\n');
}

export function matrixTable(): string {
  const rows = matrixRows().flatMap(({ title, chosen, rival }) => {
    if (chosen === null) return [];
    const regret = rival === null ? '' : (rival.median / chosen.median).toFixed(2);
    return [[title, ...sideCells(chosen), ...sideCells(rival), regret, chosen.commit]];
  });
  const side = ['Predicted', 'Measured'];
  return table(['Workload', 'Chosen', ...side, 'Rival', ...side, 'Regret', 'Commit'], rows);
}
