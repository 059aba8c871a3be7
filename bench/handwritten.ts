/**
 * Compares compiled Paxos with a hand-written one (bench/handwritten) by user and system time per
 * command at each role. Both send the same messages over the same transport and codec, and keep the
 * same records on disk.
 *
 *     npx tsx bench/handwritten.ts [--json] [--repeats N] [--windows N] [--commands N]
 *         [--warm-up N] [--clients N] [--only steps|processes]
 *
 * There are three kinds of rows:
 * - `steps`: the role's code alone, replaying recorded inputs without network or disk.
 * - `warm-up`: the first `--warm-up` commands on real processes. They include JIT compilation,
 *   which lasts about a million commands.
 * - `processes`: real processes after the warm-up, including the transport, in `--windows`
 *   interleaved windows of `--commands` commands each. Windows are counted in commands, because a
 *   busy machine answers as few as a tenth as many per second.
 *
 * The runtime collects garbage early to keep memory flat, and the hand-written code produces more
 * garbage. It is therefore also measured with V8's default (`late`) collection. A run with the
 * default options takes about 30 minutes.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { serialize } from 'node:v8';
import { defined } from '../src/base/assert.ts';
import { sum } from '../src/base/collections.ts';
import { loadProgram } from '../src/language/syntax/load.ts';
import { median, medianAbsoluteDeviation } from '../src/service/measure/statistics.ts';
import {
  measureInterleaved,
  type ProcessOptions,
  type Side,
  type Window,
} from './handwritten/interleaved.ts';
import type { ReplayJob } from './handwritten/replay.ts';
import { type Recorded, recordInputs } from './recorded-inputs.ts';
import { baselineText } from './shipped.ts';

const kinds = ['compiled', 'by hand'] as const;
type Kind = (typeof kinds)[number];

interface Row {
  readonly what: 'steps' | 'warm-up' | 'processes';
  /** The garbage collector setting of the hand-written code: the runtime's, or V8's default. */
  readonly collection: 'same' | 'late';
  readonly role: string;
  /** The number of closed-loop clients. */
  readonly clients: number;
  /** The CPU time per command in microseconds, for each repeat or window. */
  readonly compiled: readonly number[];
  readonly byHand: readonly number[];
  /** The median of the pairwise ratios. `mad` is their median absolute deviation. */
  readonly ratio: number;
  readonly mad: number;
  /** The ratio of the sums, which also reflects rare expensive windows. */
  readonly inSum: number;
  /**
   * The ratio of the sums for each start of the processes. Windows of one start are not
   * independent.
   */
  readonly starts: readonly number[];
  /** The standard error of the mean of `starts`, or null for a single start. */
  readonly error: number | null;
}

const roles = ['proposer', 'acceptor', 'replica'] as const;
const recordedCommands = 60_000;

const loaded = loadProgram({ name: 'paxos.ir', text: baselineText() });
if (loaded.kind === 'err') throw new Error('the baseline loads');
const { program } = loaded.value;

/**
 * Replays the inputs in a fresh process. Returns the microseconds per command of each repeat, over
 * the last two thirds of the history.
 */
function replayUs(recorded: Recorded, kind: Kind, repeats: number): readonly number[] {
  const { process: target, clients, batches, answered } = recorded;
  const from = answered.findIndex((count) => count >= recordedCommands / 3);
  const commands = (recordedCommands * 2) / 3;
  const job: ReplayJob = { kind, index: target.index, clients, batches, from, commands, repeats };
  const folder = mkdtempSync(join(tmpdir(), 'compart-bench-'));
  try {
    const file = join(folder, 'inputs');
    writeFileSync(file, serialize(job));
    const entry = fileURLToPath(new URL('handwritten/replay.ts', import.meta.url));
    const output = execFileSync(process.execPath, [...process.execArgv, entry, file]);
    return JSON.parse(output.toString()) as readonly number[];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function stepRows(repeats: number): readonly Row[] {
  return [1, 8, 64].flatMap((clients) =>
    roles.map((role) => {
      const recorded = recordInputs(program, { role, commands: recordedCommands, clients });
      const [compiled = [], byHand = []] = kinds.map((kind) => replayUs(recorded, kind, repeats));
      return rowOf({ what: 'steps', collection: 'same', role, clients, compiled, byHand });
    }),
  );
}

async function processRows(repeats: number, options: ProcessOptions): Promise<readonly Row[]> {
  const byHand = ['entry', 'late-entry'].map((name) =>
    fileURLToPath(new URL(`handwritten/${name}.ts`, import.meta.url)),
  );
  const entries = [null, ...byHand];
  const starts: (readonly Side[])[] = [];
  // Start new processes each time, because JIT results vary between starts, and rotate their order.
  for (let repeat = 0; repeat < repeats; repeat++) {
    const first = repeat % entries.length;
    starts.push(
      rotated(await measureInterleaved(program, rotated(entries, first), options), -first),
    );
  }
  const { clients } = options;
  const rowsOf = (what: Row['what'], windowsOf: (side: Side) => readonly Window[]): Row[] =>
    (['same', 'late'] as const).flatMap((collection, at) =>
      roles.map((role) => {
        const of = (side: number): number[] =>
          starts
            .flatMap((sides) => windowsOf(defined(sides[side], 'a side')))
            .map((window) => window.get(role) ?? 0);
        const measured = { what, collection, role, clients, compiled: of(0), byHand: of(at + 1) };
        return rowOf(measured, measured.compiled.length / repeats);
      }),
    );
  return [
    ...rowsOf('warm-up', ({ warmUp }) => [warmUp]),
    ...rowsOf('processes', ({ windows }) => windows),
  ];
}

function rotated<T>(items: readonly T[], by: number): readonly T[] {
  return [...items.slice(by), ...items.slice(0, by)];
}

function standardError(values: readonly number[]): number | null {
  const { length } = values;
  if (length < 2) return null;
  const mean = sum(values) / length;
  return Math.sqrt(sum(values.map((value) => (value - mean) ** 2)) / (length - 1) / length);
}

function rowOf(
  measured: Omit<Row, 'ratio' | 'mad' | 'inSum' | 'starts' | 'error'>,
  windows = measured.compiled.length,
): Row {
  const { compiled, byHand } = measured;
  const ratios = compiled.map((us, at) => us / (byHand[at] ?? 0));
  const ratio = median(ratios);
  const mad = medianAbsoluteDeviation(ratios);
  const starts = Array.from({ length: compiled.length / windows }, (_, at) => {
    const [from, to] = [at * windows, (at + 1) * windows];
    return sum(compiled.slice(from, to)) / sum(byHand.slice(from, to));
  });
  const inSum = sum(compiled) / sum(byHand);
  const row = { ...measured, ratio, mad, starts, inSum, error: standardError(starts) };
  if (!json) print(row);
  return row;
}

function print({
  what,
  collection,
  role,
  clients,
  compiled,
  byHand,
  ratio,
  mad,
  inSum,
  starts,
  error,
}: Row): void {
  const spread = (values: readonly number[]): string =>
    `${median(values).toFixed(2)} (${Math.min(...values).toFixed(2)}..${Math.max(...values).toFixed(2)})`;
  const cells = [
    what.padEnd(10),
    collection.padEnd(10),
    role.padEnd(9),
    String(clients).padStart(8),
    spread(compiled).padStart(24),
    spread(byHand).padStart(24),
    ratio.toFixed(2).padStart(7),
    `± ${mad.toFixed(2)}`,
    inSum.toFixed(2).padStart(7),
    spread(starts).padStart(18),
    (error?.toFixed(3) ?? '').padStart(6),
  ];
  console.log(cells.join(' '));
}

const { values: flags } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    repeats: { type: 'string', default: '6' },
    commands: { type: 'string', default: '30000' },
    windows: { type: 'string', default: '20' },
    'warm-up': { type: 'string', default: '1000000' },
    clients: { type: 'string', default: '64' },
    only: { type: 'string', default: '' },
  },
});
const { json } = flags;
if (!json) {
  console.log(
    'what       collection role       clients     compiled, µs/command      by hand, µs/command   ratio         in sum           by start  error',
  );
}
const repeats = Number(flags.repeats);
const rows = [
  ...(flags.only === 'processes' ? [] : stepRows(repeats)),
  ...(flags.only === 'steps'
    ? []
    : await processRows(repeats, {
        clients: Number(flags.clients),
        commands: Number(flags.commands),
        windows: Number(flags.windows),
        warmUp: Number(flags['warm-up']),
      })),
];
if (json) console.log(JSON.stringify(rows, null, 2));
