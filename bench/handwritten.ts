/**
 * The compiled Paxos against one written by hand (`bench/handwritten`): user and system time per command, at the leader
 * and at the other roles. Both send the same messages, over the same transport and codec, and keep the same records on disk.
 *
 *     npx tsx bench/handwritten.ts [--json] [--repeats N] [--windows N] [--commands N] [--warm-up N] [--clients N] [--only steps|processes]
 *
 * `steps`: only what the code of a process does with its inputs, which were recorded in a run of all processes; nothing is
 * sent or written, and each has a process of its own. `processes`: real processes, whose time has the transport in it, in `--windows` of so many
 * `--commands`, after those of the `--warm-up`: the engine that runs them compiles what is run often, and generated code is long.
 * Seconds would say little, as a busy machine answers a tenth as many commands in them. They take turns, window by window.
 * `warm-up` is what those first commands took, with the compiling, which goes on for about a million of them. All starts take half an hour.
 * The runtime collects garbage early, for flat memory, and the code by hand leaves more of it: so that is also run with `late` collection.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { serialize } from 'node:v8';
import { defined } from '../src/base/assert.ts';
import { median, spreadOf } from '../src/measure/statistics.ts';
import { loadProgram } from '../src/syntax/load.ts';
import type { Played } from './handwritten/play.ts';
import {
  type ProcessOptions,
  type Side,
  type Window,
  windowsInTurn,
} from './handwritten/processes.ts';
import { type Recorded, recordInputs } from './recorded-inputs.ts';
import { shippedText } from './whole-run.ts';

const kinds = ['compiled', 'by hand'] as const;
type Kind = (typeof kinds)[number];

interface Row {
  readonly what: 'steps' | 'warm-up' | 'processes';
  /** When the code by hand has its garbage collected: as the compiled code does, or as late as the engine likes. */
  readonly collection: 'same' | 'late';
  readonly role: string;
  /** Closed loop: so many commands are under way. */
  readonly clients: number;
  /** Microseconds of CPU per command, one for each repeat or window. */
  readonly compiled: readonly number[];
  readonly byHand: readonly number[];
  /** Median of the ratios of pairs; half of them are within `mad` of it. */
  readonly ratio: number;
  readonly mad: number;
  /** Ratio of the sums, which counts what is dear and seldom too. */
  readonly inSum: number;
  /** That for each start of the processes: windows of one start aren't independent. */
  readonly starts: readonly number[];
  /** Standard error of the mean of `starts`; null for a single one. */
  readonly error: number | null;
}

const roles = ['proposer', 'acceptor', 'replica'] as const;
const recordedCommands = 60_000;

const loaded = loadProgram({ name: 'paxos.ir', text: shippedText('paxos') });
if (loaded.kind === 'err') throw new Error('shipped programs load');
const { program } = loaded.value;

/** CPU of the last two thirds of the history, in a fresh process. */
function playedUs(recorded: Recorded, kind: Kind, repeats: number): readonly number[] {
  const { process: its, clients, wakeUps, answered } = recorded;
  const from = answered.findIndex((count) => count >= recordedCommands / 3);
  const commands = (recordedCommands * 2) / 3;
  const played: Played = { kind, index: its.index, clients, wakeUps, from, commands, repeats };
  const folder = mkdtempSync(join(tmpdir(), 'compart-bench-'));
  try {
    const file = join(folder, 'inputs');
    writeFileSync(file, serialize(played));
    const entry = fileURLToPath(new URL('handwritten/play.ts', import.meta.url));
    const said = execFileSync(process.execPath, [...process.execArgv, entry, file]);
    return JSON.parse(said.toString()) as readonly number[];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function stepRows(repeats: number): readonly Row[] {
  return [1, 8, 64].flatMap((clients) =>
    roles.map((role) => {
      const recorded = recordInputs(program, { role, commands: recordedCommands, clients });
      const [compiled = [], byHand = []] = kinds.map((kind) => playedUs(recorded, kind, repeats));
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
  // New processes each time: what the engine makes of the same code differs from start to start. And another side goes first.
  for (let repeat = 0; repeat < repeats; repeat++) {
    const first = repeat % entries.length;
    starts.push(rotated(await windowsInTurn(program, rotated(entries, first), options), -first));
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

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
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
  const { median: ratio, mad } = spreadOf(compiled.map((us, at) => us / (byHand[at] ?? 0)));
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
