/**
 * Checks that a deployment's speed and memory do not degrade as its history grows. It runs many
 * commands on real processes in stretches of equal length, and compares peak resident memory with
 * that after the first stretch.
 *
 *     npx tsx bench/flat-history.ts [paxos] [--commands N] [--stretch N] [--clients N]
 *       [--pairs N] [--json]
 *
 * Rates cannot be compared that way. A shared machine changes speed by 50% within a minute, and JIT
 * compilation slows the first stretches, which would hide a regression. So a young deployment is
 * started beside the old one, and the two alternate for `--pairs` stretches each. In the second
 * half of the pairs, the young one is warmed up too.
 *
 * The exit status is 1 if the old deployment is more than 10% worse in memory, or in the rate or
 * CPU time of that second half.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { defined } from '../src/base/assert.ts';
import { loadProgram } from '../src/language/syntax/load.ts';
import { targetLeader } from '../src/service/measure/leader-search.ts';
import { median } from '../src/service/measure/statistics.ts';
import {
  failureOf,
  launchFixed,
  readNodes,
  type SystemUnderTest,
  startSystem,
  stopSystem,
} from '../src/service/measure/system-under-test.ts';
import { defaultDeploymentOptions } from '../src/service/runtime/supervisor/deployment-options.ts';
import { shippedText } from './shipped.ts';

interface Stretch {
  /** Commands answered from the start of the deployment to the end of this stretch. */
  readonly commands: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  /** Summed over all processes. */
  readonly cpuUsPerCommand: number;
  readonly residentMb: number;
  readonly largestMb: number;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    commands: { type: 'string', default: '1000000' },
    stretch: { type: 'string', default: '50000' },
    clients: { type: 'string', default: '256' },
    pairs: { type: 'string', default: '12' },
    json: { type: 'boolean', default: false },
  },
});

/** The largest tolerated degradation, as a ratio. */
const limit = 1.1;

function fail(message: string): never {
  throw new Error(message);
}

/** A deployment, with the measurements of each stretch that it has run. */
class History {
  readonly stretches: Stretch[] = [];
  readonly system: SystemUnderTest;
  readonly #name: string;

  constructor(name: string, system: SystemUnderTest) {
    this.#name = name;
    this.system = system;
  }

  static async start(name: string): Promise<History> {
    const started = await startSystem('original', program, {
      launch: launchFixed,
      deployment: { ...defaultDeploymentOptions, folder: join(folder, name), clients },
      retryPolicy: { retryMs: program.workload?.retryMs ?? null, timeoutMs: 60_000 },
      clients,
      records: false,
    });
    return typeof started === 'string' ? fail(started) : new History(name, started);
  }

  async extend(): Promise<void> {
    const { system } = this;
    const { load } = system;
    await targetLeader(system);
    const before = await load.read();
    const cpuBefore = (await readNodes(system)).map(({ status }) => status?.cpuUs ?? 0);
    load.start({ kind: 'closed', clients, commands: size });
    await load.drain();
    const after = await load.read();
    const problem = failureOf(system);
    if (problem !== null || before === null || after === null) fail(problem ?? 'no reading');
    const nodes = await readNodes(system);
    const cpuUs = nodes.reduce(
      (sum, { status }, at) => sum + (status?.cpuUs ?? 0) - (cpuBefore[at] ?? 0),
      0,
    );
    const megabytes = nodes.map(({ status }) => (status?.residentBytes ?? 0) / 2 ** 20);
    const stretch = {
      commands: (this.stretches.length + 1) * size,
      perSecond: (size * 1000) / (after.atMs - before.atMs),
      p50Ms: after.latency?.p50 ?? 0,
      cpuUsPerCommand: cpuUs / size,
      residentMb: megabytes.reduce((sum, each) => sum + each, 0),
      largestMb: Math.max(...megabytes),
    };
    this.stretches.push(stretch);
    process.stderr.write(`${this.#name.padEnd(6)}${rowOf(stretch)}\n`);
  }
}

function rowOf(stretch: Stretch): string {
  const { commands, perSecond, p50Ms, cpuUsPerCommand, residentMb, largestMb } = stretch;
  const cells = [
    `${commands}`,
    `${perSecond.toFixed(0)} /s`,
    `${p50Ms.toFixed(1)} ms`,
    `${cpuUsPerCommand.toFixed(0)} µs`,
    `${residentMb.toFixed(0)} MB`,
    `${largestMb.toFixed(0)} MB`,
  ];
  return cells.map((cell) => cell.padStart(12)).join('');
}

const name = positionals[0] ?? 'paxos';
const source = shippedText(name);
const loaded = loadProgram({ name: `${name}.ir`, text: source });
if (loaded.kind === 'err') fail(`${name} has errors`);
const { program } = loaded.value;
const folder = mkdtempSync(join(tmpdir(), 'compart-flat-'));
const clients = Number(values.clients);
const size = Number(values.stretch);
const pairs = Number(values.pairs);
const heads = ['commands', 'rate', 'p50', 'CPU/command', 'all', 'largest'];
process.stderr.write(`${name} on ${availableParallelism()} cores, ${clients} clients\n`);
process.stderr.write(`      ${heads.map((cell) => cell.padStart(12)).join('')}\n`);
const old = await History.start('old');
while (old.stretches.length * size < Number(values.commands)) await old.extend();
const young = await History.start('young');
await young.extend();
for (let pair = 0; pair < pairs; pair++) {
  for (const each of pair % 2 === 0 ? [old, young] : [young, old]) await each.extend();
}
for (const { system } of [old, young]) await stopSystem(system);
rmSync(folder, { recursive: true });

/** Returns the ratio of the old deployment to the young one for each pair. */
function ratios(figure: 'perSecond' | 'cpuUsPerCommand'): readonly number[] {
  const youngs = young.stretches.slice(-pairs);
  return old.stretches
    .slice(-pairs)
    .map((stretch, at) => stretch[figure] / defined(youngs[at], 'a pair')[figure]);
}

const laterHalf = (all: readonly number[]): number => median(all.slice(all.length >> 1));
const resident = old.stretches.map(({ residentMb }) => residentMb);
const compared = {
  firstThroughput: defined(ratios('perSecond')[0], 'a pair'),
  throughput: laterHalf(ratios('perSecond')),
  cpu: laterHalf(ratios('cpuUsPerCommand')),
  resident: Math.max(...resident) / defined(resident[0], 'a stretch'),
};
if (values.json) {
  const document = { stretches: old.stretches, young: young.stretches, compared };
  process.stdout.write(`${JSON.stringify(document, null, 2)}\n`);
} else {
  const times = (figure: keyof typeof compared): string => `×${compared[figure].toFixed(2)}`;
  process.stdout.write(
    `old against young: rate ${times('firstThroughput')} in the first pair; in the later half rate ${times('throughput')}, CPU ${times('cpu')}\n` +
      `most memory against that after the first stretch: ${times('resident')}\n`,
  );
}
const isFlat = Math.max(1 / compared.throughput, compared.cpu, compared.resident) < limit;
process.exitCode = isFlat ? 0 : 1;
