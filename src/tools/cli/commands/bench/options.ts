/** The flags of `bench`: their help text, and their validation. */

import { resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { err, ok, type Result } from '../../../../base/result.ts';
import type { CapacitySettings } from '../../../../service/measure/capacity.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../service/runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import { type Engine, engineOption, readEngine } from '../../options/engine.ts';
import type { PlanFlags } from '../../options/planning.ts';
import { functionsOption, modelOption, setOption } from '../../options/shared.ts';
import {
  allParsed,
  oneOf,
  optional,
  readFunctionsFlag,
  readInteger,
} from '../../options/values.ts';

const defaultWindowSeconds = 1.5;
const defaultRounds = 12;

/** The flags that mean nothing for a deployment that `bench` does not start. */
const localOnly = [
  'machines',
  'routeClients',
  'partition',
  'model',
  'engine',
  'batching',
  'durability',
  'cap',
  'repeats',
];

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineBench(program: Command): Command {
  return program
    .command('bench')
    .summary('benchmark a plan against its original on real processes')
    .description(
      `Measures how many commands per second a program and its plan serve with one core per
process, and checks their answers. Both run on this machine, with every process throttled to
the same share of a core. The default run takes about 3 minutes.

  optimize bench paxos.ir
  optimize bench voting.ir --machines 26 --repeats 20
  optimize bench latest --folder results
  optimize bench plan.json --peers peers.json --credentials clients/client`,
    )
    .argument('<plan>', 'a program, a plan, or latest')
    .optionsGroup('When the input is a program:')
    .addOption(setOption())
    .addOption(modelOption())
    .optionsGroup('Processes:')
    .addOption(functionsOption())
    .addOption(engineOption())
    .option('--batching <kind>', 'tick or none, as in `run`', defaultDeploymentOptions.batching)
    .option(
      '--durability <kind>',
      'none, group or each, as in `run`',
      defaultDeploymentOptions.durability,
    )
    .option('--cap <percent>', 'share of a core per process (default: the most that fits)')
    .optionsGroup('A deployment that is already running:')
    .addOption(
      new Option(
        '--peers <file>',
        'load its nodes instead; this overwrites the keys of the workload',
      ).conflicts(localOnly),
    )
    .option('--credentials <folder>', 'one client identity, which no other process uses')
    .option('--insecure', 'connect to nodes that run with --insecure', false)
    .optionsGroup('Load:')
    .option('--clients <n>', 'closed-loop clients (default: enough to saturate each side)')
    .option('--duration <seconds>', `length of a window (default: ${defaultWindowSeconds})`)
    .option('--repeats <n>', `rounds of one window per side (default: up to ${defaultRounds})`)
    .option('--warmup <seconds>', 'longest warm-up of the smaller side', '35')
    .option('--seed <n>', 'seed of the workload', '0')
    .optionsGroup('Output:')
    .option('--folder <folder>', 'where to keep the result, the plot and the logs')
    .option('--json', 'print JSON', false);
}

export interface BenchFlags extends PlanFlags {
  readonly engine: string;
  readonly batching: string;
  readonly durability: string;
  readonly cap?: string;
  readonly peers?: string;
  readonly credentials?: string;
  readonly insecure: boolean;
  readonly clients?: string;
  readonly duration?: string;
  readonly repeats?: string;
  readonly warmup: string;
  readonly seed: string;
  readonly folder?: string;
  readonly json: boolean;
}

export interface BenchOptions extends Omit<CapacitySettings, 'budgetMs' | 'deployment'> {
  readonly engine: Engine;
  readonly deployment: Omit<DeploymentOptions, 'folder'>;
}

/** Validates the flags and reports all errors together. */
export async function readBenchFlags(flags: BenchFlags): Promise<Result<BenchOptions, Failure>> {
  const integer = (flag: string, text: string | undefined, min: number, max: number) =>
    optional(text, (given) => readInteger(flag, given, min, max));
  const parsed = allParsed({
    cap: integer('--cap', flags.cap, 1, 100),
    engine: readEngine(flags.engine),
    clients: integer('--clients', flags.clients, 1, 100_000),
    duration: integer('--duration', flags.duration, 1, 100_000),
    warmup: readInteger('--warmup', flags.warmup, 0, 100_000),
    repeats: integer('--repeats', flags.repeats, 1, 1000),
    batching: oneOf('batching', flags.batching, ['tick', 'none'] as const),
    durability: oneOf('durability', flags.durability, ['none', 'group', 'each'] as const),
    seed: readInteger('--seed', flags.seed, 0, 2 ** 31 - 1),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { cap, engine, clients, duration, warmup, repeats, ...deployment } = parsed.value;
  const functionsFile = flags.functions === undefined ? null : resolve(flags.functions);
  return ok({
    engine,
    share: cap === null ? null : cap / 100,
    clients,
    windowMs: 1000 * (duration ?? defaultWindowSeconds),
    warmupMs: 1000 * warmup,
    rounds: repeats ?? defaultRounds,
    measuresLatency: true,
    deployment: { ...defaultDeploymentOptions, ...deployment, functionsFile },
  });
}
