/** The text report of `bench`: the verdict, and predicted beside measured figures of both sides. */

import { counted } from '../../../base/counted.ts';
import { microseconds, milliseconds, rate, ratio } from '../../../base/figures.ts';
import { sortedBy } from '../../../base/order.ts';
import {
  type BenchDocument,
  type BenchSide,
  historyText,
  verdictSentence,
} from '../../../service/measure/bench-document.ts';
import { roleTimes } from '../../../service/measure/comparison.ts';
import { table } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { field, verdictLines } from './common.ts';

const tones = {
  faster: 'good',
  same: 'undecided',
  inconclusive: 'undecided',
  slower: 'bad',
} as const;

/** The role table shows this many of each side's busiest roles. */
const rolesMax = 6;

const managed = 'the plan ran with its directory and controller, as under `run --folder`';

/** `plot` is the path of the saved plot. */
export function benchReport(
  document: BenchDocument,
  plot: string,
  stream: Stream,
): readonly string[] {
  const { verdict, measured, original, optimized } = document;
  const { columns } = stream;
  const share = `${(100 * measured.share).toFixed(measured.share < 0.1 ? 1 : 0)} % of a core`;
  const rounds = counted(original.measured.rounds.length, 'round');
  const clients = counted(original.measured.rounds[0]?.clients ?? 0, 'concurrent request');
  const method =
    measured.share === 1
      ? `${rounds} with ${clients}; no process was throttled`
      : `${rounds}; every process had ${share}, and capacity is scaled to a whole core`;
  const histories = [
    `original: ${historyText(original.history)}`,
    `plan: ${historyText(optimized.history)}`,
  ];
  return [
    ...verdictLines(verdict, tones[verdict], verdictSentence(document), stream),
    '',
    ...sideTable(document),
    '',
    ...roleTable(document),
    '',
    ...field('History', histories, columns),
    ...field(verdict === 'inconclusive' ? 'Why' : 'Noise', measured.obstacles, columns),
    ...field('Note', measured.notes, columns),
    ...field('Method', [method, ...(document.isManaged ? [managed] : [])], columns),
    ...field('Plot', [plot], columns),
  ];
}

function sideTable(document: BenchDocument): readonly string[] {
  const { original, optimized, measured, model } = document;
  const row = (
    label: string,
    of: (side: BenchSide) => number | undefined,
    format: (value: number) => string,
    remark = '',
  ): readonly (readonly string[])[] => {
    const [before, after] = [of(original), of(optimized)];
    if (before === undefined || after === undefined) return [];
    return [[`  ${label}`, format(before), format(after), ratio(before, after), remark]];
  };
  const oneMachine = `unthrottled, sharing ${counted(measured.cores, 'core')}`;
  const rows = [
    ['', 'original', 'plan', '', ''],
    ...row('machines', (side) => side.machines, String),
    [
      '  capacity',
      ...[original, optimized].map((side) => rate(side.measured.capacity)),
      // The ratio is estimated from paired rounds, and may differ a little from the quotient.
      ratio(1, document.ratio.capacity),
      'with one core per process',
    ],
    [
      '    per process',
      ...[original, optimized].map((side) => rate(side.measured.capacity / side.processes)),
      ratio(1, document.ratio.capacityPerProcess),
      '',
    ],
    ...groupRows(document),
    ...row('  predicted', (side) => side.predicted.throughput, rate, `by the model \`${model}\``),
    ['  bottleneck', original.measured.bottleneck, optimized.measured.bottleneck, '', ''],
    ['    predicted', original.predicted.bottleneck, optimized.predicted.bottleneck, '', ''],
    ...row(
      'total CPU',
      (side) => 1000 * side.measured.cpuMsPerCommand,
      microseconds,
      'per command',
    ),
    ...row('latency', (side) => side.measured.latencyMs?.p50, milliseconds, 'one client, median'),
    ...row('on this machine', (side) => side.measured.throughput, rate, oneMachine),
  ];
  return table(rows, ['left', 'right', 'right', 'right', 'left']);
}

/** Shows what the plan adds to sharding, by comparing one of its groups with the original. */
function groupRows({ original, optimized, groups, ratio: found }: BenchDocument) {
  if (found.capacityPerGroup === undefined) return [];
  const rates = [original.measured.capacity, optimized.measured.capacity / groups].map((each) =>
    rate(each),
  );
  const remark = `the plan's capacity divided by ${groups}`;
  return [['    per group', ...rates, ratio(1, found.capacityPerGroup), remark]];
}

/** Shows the CPU time per command of the busiest process of each role. */
function roleTable({ original, optimized }: BenchDocument): readonly string[] {
  const rowsOf = (name: string, { measured, predicted }: BenchSide) => {
    const busiestFirst = sortedBy(roleTimes(measured), ([, time]) => -time);
    return busiestFirst.slice(0, rolesMax).map(([role, time], index) => {
      const label = index === 0 ? `  ${name}` : '';
      return [label, role, microseconds(time), microseconds(predicted.roles[role] ?? 0)];
    });
  };
  const header = ['  CPU per command', 'role', 'measured', 'predicted'];
  const rows = [header, ...rowsOf('original', original), ...rowsOf('plan', optimized)];
  return table(rows, ['left', 'left', 'right', 'right']);
}
