/** The flags of `bench`: their help text, and their validation. */

import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, map, ok, type Result } from '../../../base/result.ts';
import type { CostModel } from '../../../extract/cost-model.ts';
import { type BenchMode, benchModes } from '../../../measure/mode-result.ts';
import type { LoadSettings } from '../../../measure/mode-run.ts';
import type { DeploymentOptions } from '../../../runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import type { PlanFlags } from '../../input/obtain-plan.ts';
import { functionsOption, machinesOption, modelOption, setOption } from '../../options/shared.ts';
import {
  oneOf,
  optional,
  type Parsed,
  readFunctionsFlag,
  readInteger,
  readRate,
} from '../../options/values.ts';

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineBench(program: Command): Command {
  return program
    .command('bench')
    .summary('benchmark a plan against its original on real processes')
    .description(
      `Runs a program and its plan alternately as real processes on this machine. Compares
throughput, latency and CPU time with the predictions, and checks the client histories.

  optimize bench voting.ir
  optimize bench plan.json --mode paced --repeats 3
  optimize bench paxos.ir --machines 16 --mode capped --plot paxos.svg`,
    )
    .argument('<plan>', 'a program, a plan, or latest')
    .optionsGroup('When the input is a program:')
    .addOption(machinesOption())
    .addOption(setOption())
    .addOption(functionsOption())
    .optionsGroup('Processes:')
    .option('--engine <engine>', 'execution engine: node', 'node')
    .option(
      '--mode <list>',
      'wall: unthrottled; capped: an equal CPU share per process; paced: a fixed time per message',
      'wall,paced',
    )
    .option(
      '--batching <kind>',
      'messages per tick: tick (all that have arrived) or none (one) (default: none; paced: tick)',
    )
    .option(
      '--durability <kind>',
      'when durable facts are synced to disk: none, group or each (default: none; wall: group)',
    )
    .option(
      '--pace <us>',
      'paced mode: microseconds per message (default: what this machine sustains)',
    )
    .option(
      '--cap <percent>',
      'capped mode: share of a core per process (default: 10, or less to fit)',
    )
    .addOption(modelOption('processes', 'cost model for the prediction'))
    .optionsGroup('Load:')
    .option(
      '--clients <n>',
      'closed-loop clients, each with one command in flight (default: as declared)',
    )
    .option('--rate <n>', 'open loop: commands per second, regardless of latency')
    .option('--duration <seconds>', 'length of a measurement window', '5')
    .option('--warmup <seconds>', 'warm-up before each window', '2')
    .option('--repeats <n>', 'windows per side; the sides alternate', '5')
    .option('--seed <n>', 'seed of the workload', '0')
    .optionsGroup('Output:')
    .option('--csv <file>', 'write one row per window')
    .option(
      '--plot <file.svg>',
      'also measure with 1 to 256 clients, and plot latency against throughput',
    )
    .option('--folder <folder>', 'where to keep predictions, histories and logs')
    .option('--json', 'print JSON', false);
}

export interface BenchFlags extends PlanFlags {
  readonly engine: string;
  readonly mode: string;
  readonly model: string;
  readonly batching?: string;
  readonly durability?: string;
  readonly pace?: string;
  readonly cap?: string;
  readonly clients?: string;
  readonly rate?: string;
  readonly duration: string;
  readonly warmup: string;
  readonly repeats: string;
  readonly seed: string;
  readonly csv?: string;
  readonly plot?: string;
  readonly folder?: string;
  readonly json: boolean;
}

export interface BenchOptions extends LoadSettings {
  readonly modes: readonly BenchMode[];
  /** Null selects the default of each mode, as it does for `durability`. */
  readonly batching: 'tick' | 'none' | null;
  readonly durability: DeploymentOptions['durability'] | null;
  readonly model: CostModel;
}

const engines = ['node'] as const;
const durabilities = ['none', 'group', 'each'] as const;
const batchings = ['tick', 'none'] as const;

/** The client counts that `--plot` measures. */
const plotClients: readonly number[] = [1, 4, 16, 64, 256];

/** Validates the flags and reports all errors together. */
export async function readBenchFlags(flags: BenchFlags): Promise<Result<BenchOptions, Failure>> {
  const errors: Diagnostic[] = [];
  const take = <T>(read: Parsed<T>, fallback: T): T => {
    if (read.kind === 'ok') return read.value;
    errors.push(...read.error);
    return fallback;
  };
  const integer = (flag: string, text: string, min: number, max: number): number =>
    take(readInteger(flag, text, min, max), min);
  const ifGiven = <T>(text: string | undefined, parse: (text: string) => Parsed<T>): T | null =>
    take(optional(text, parse), null);
  take(oneOf('engine', flags.engine, engines), 'node');
  const options: Omit<BenchOptions, 'model'> = {
    modes: take(readModes(flags.mode), []),
    batching: ifGiven(flags.batching, (text) => oneOf('batching', text, batchings)),
    durability: ifGiven(flags.durability, (text) => oneOf('durability', text, durabilities)),
    paceUs: ifGiven(flags.pace, (text) => readInteger('--pace', text, 1, 1_000_000)),
    share: ifGiven(flags.cap, (text) =>
      map(readInteger('--cap', text, 1, 100), (percent) => percent / 100),
    ),
    clients: ifGiven(flags.clients, (text) => readInteger('--clients', text, 1, 100_000)),
    perSecond: ifGiven(flags.rate, (text) => readRate('--rate', text)),
    windowMs: integer('--duration', flags.duration, 1, 100_000) * 1000,
    warmupMs: integer('--warmup', flags.warmup, 0, 100_000) * 1000,
    repeats: integer('--repeats', flags.repeats, 1, 1000),
    sweep: flags.plot === undefined ? [] : plotClients,
    seed: integer('--seed', flags.seed, 0, 2 ** 31 - 1),
    functions: take(await readFunctionsFlag(flags.functions), {}),
    functionsFile: flags.functions === undefined ? null : resolve(flags.functions),
  };
  // Imported here, because `--help` loads this module and must not load the compiler.
  const { readModel } = await import('../../options/optimizer.ts');
  const model = await readModel(flags.model);
  if (model.kind === 'err') {
    return err({ ...model.error, diagnostics: [...errors, ...model.error.diagnostics] });
  }
  return errors.length > 0 ? err(inputError(...errors)) : ok({ ...options, model: model.value });
}

function readModes(text: string): Parsed<readonly BenchMode[]> {
  const modes: BenchMode[] = [];
  for (const name of text.split(',').map((each) => each.trim())) {
    const mode = oneOf('mode', name, benchModes);
    if (mode.kind === 'err') return mode;
    if (!modes.includes(mode.value)) modes.push(mode.value);
  }
  return ok(modes);
}
