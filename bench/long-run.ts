/**
 * Checks that the cost of Paxos does not grow with its history. All nodes run in this process
 * without a network, by default for a million commands. CPU time per command and memory are
 * reported after 50,000 commands, halfway, and at the end. Only the protocol's own state is
 * retained.
 *
 *     node --expose-gc --import tsx bench/long-run.ts [--json] [--commands N]
 */
import { parseArgs } from 'node:util';
import { Prng } from '../src/base/prng.ts';
import { CompiledEvaluator, type EvaluatorFactory } from '../src/engine/exec/evaluator.ts';
import type { Fact } from '../src/engine/exec/value.ts';
import type { ClientMessage } from '../src/engine/sim/clients.ts';
import { loadProgram } from '../src/language/syntax/load.ts';
import { type Load, runWhole } from './recorded-inputs.ts';
import { shippedText } from './shipped.ts';

const clients = 64;
const keys = 100;
/** The number of commands before each report over which CPU time is measured. */
const window = 20_000;

/** Closed-loop clients that send equal shares of puts and gets. */
class StoreClients implements Load {
  readonly #prng = Prng.fromSeed(1);
  readonly #commands: number;
  readonly #open: number[] = [];
  #issued = 0;
  answered = 0;

  constructor(commands: number) {
    this.#commands = commands;
  }

  get isDone(): boolean {
    return this.answered === this.#commands;
  }

  issue(client: number): ClientMessage | null {
    if (this.#issued === this.#commands) return null;
    const id = this.#issued++;
    this.#open[client] = id;
    const key = this.#prng.below(keys);
    const isPut = this.#prng.below(2) === 0;
    const fact = isPut ? [client, id, key, String(id).padStart(16, '0')] : [client, id, key];
    // A proposer that does not lead forwards the command.
    return { client, channel: isPut ? 'put' : 'get', destination: 1, fact, command: id };
  }

  receive(client: number, _: string, fact: Fact): boolean {
    if (this.#open[client] !== fact[0]) return false;
    this.#open[client] = -1;
    this.answered += 1;
    return true;
  }
}

interface Point {
  readonly commands: number;
  /** Summed over all nodes. */
  readonly cpuUsPerCommand: number;
  /** Counts only live objects if Node.js runs with `--expose-gc`. */
  readonly heapMb: number;
  readonly residentMb: number;
  /** Facts and aggregate groups held by all nodes. */
  readonly records: number;
}

const { values: flags } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    commands: { type: 'string', default: '1000000' },
  },
});
const commands = Number(flags.commands);
const counts = [50_000, commands / 2, commands];
const loaded = loadProgram({ name: 'paxos.ir', text: shippedText('paxos') });
if (loaded.kind === 'err') throw new Error('paxos.ir has errors');
const machines: CompiledEvaluator[] = [];
const make: EvaluatorFactory = (code, me, recovered) => {
  const machine = new CompiledEvaluator(code, me, recovered);
  machines.push(machine);
  return machine;
};
const load = new StoreClients(commands);
const points: Point[] = [];
let start: { readonly cpu: NodeJS.CpuUsage; readonly answered: number } | null = null;
runWhole(loaded.value.program, {
  role: 'proposer',
  clients,
  commands,
  make,
  load,
  onProgress: () => {
    const next = counts[points.length];
    if (next === undefined) return;
    if (load.answered >= next - window) {
      start ??= { cpu: process.cpuUsage(), answered: load.answered };
    }
    if (load.answered < next || start === null) return;
    const { user, system } = process.cpuUsage(start.cpu);
    const cpuUsPerCommand = (user + system) / (load.answered - start.answered);
    start = null;
    globalThis.gc?.();
    const { heapUsed, rss } = process.memoryUsage();
    const records = machines.reduce((sum, machine) => sum + machine.records(), 0);
    const [heapMb, residentMb] = [heapUsed / 2 ** 20, rss / 2 ** 20];
    const point = { commands: next, cpuUsPerCommand, heapMb, residentMb, records };
    points.push(point);
    if (flags.json) return;
    console.log(
      `${String(next).padStart(9)} commands  ${cpuUsPerCommand.toFixed(1)} µs/command  ${heapMb.toFixed(1)} MB live  ${residentMb.toFixed(0)} MB resident  ${records} records`,
    );
  },
});
if (flags.json) console.log(JSON.stringify(points, null, 2));
