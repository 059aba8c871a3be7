/** The flags of `run`: their help text, and their validation. */

import { resolve } from 'node:path';
import type { Command } from 'commander';
import { err, ok, type Result } from '../../../base/result.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import { functionsOption, limitTicksOption, setOption } from '../../options/shared.ts';
import {
  oneOf,
  optional,
  readFunctionsFlag,
  readInteger,
  readSettings,
} from '../../options/values.ts';

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineRun(program: Command): Command {
  return program
    .command('run')
    .summary('run a plan or a program on real processes')
    .description(
      `Runs a plan or a program on this machine until Ctrl-C. Each machine of the deployment becomes
one process, and the processes communicate over loopback.

  optimize run paxos.ir
  optimize run plan.json --load 64 --for 10
  optimize run latest --transport unix --durability each`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .option('--engine <engine>', 'execution engine: node', 'node')
    .option('--transport <kind>', 'tcp or unix', 'tcp')
    .option('--port <n>', 'first of the consecutive ports to listen on (default: any free ports)')
    .option(
      '--durability <kind>',
      'when durable facts are synced to disk: none, group or each',
      'group',
    )
    .option(
      '--batching <kind>',
      'messages per tick: tick (all that have arrived) or none (one)',
      'tick',
    )
    .option('--for <seconds>', 'stop after this time')
    .option('--load <clients>', "generate the program's workload with this many clients")
    .option('--clients <n>', 'maximum number of clients that may connect', '4096')
    .option('--folder <folder>', 'where to keep logs and data (default: a new folder in .compart)')
    .option('--seed <n>', 'seed of the workload and of random delays', '0')
    .addOption(limitTicksOption())
    .addOption(setOption())
    .addOption(functionsOption())
    .option('--json', 'print JSON statistics on exit', false);
}

export interface RunFlags {
  readonly engine: string;
  readonly transport: string;
  readonly port?: string;
  readonly durability: string;
  readonly batching: string;
  readonly for?: string;
  readonly load?: string;
  readonly clients: string;
  readonly folder?: string;
  readonly seed: string;
  readonly limitTicks?: string;
  readonly set: readonly string[];
  readonly functions?: string;
  readonly json: boolean;
}

export interface RunOptions {
  readonly deployment: Omit<DeploymentOptions, 'folder' | 'onEvent' | 'restartsAlone'>;
  readonly folder: string | null;
  readonly forMs: number | null;
  /** The number of clients that generate the workload, or 0 for none. */
  readonly load: number;
  readonly set: Readonly<Record<string, number>>;
}

const engines = ['node'] as const;
const transports = ['tcp', 'unix'] as const;
const durabilities = ['none', 'group', 'each'] as const;
const batchings = ['tick', 'none'] as const;

export async function readRunFlags(flags: RunFlags): Promise<Result<RunOptions, Failure>> {
  const engine = oneOf('engine', flags.engine, engines);
  const transport = oneOf('transport', flags.transport, transports);
  const durability = oneOf('durability', flags.durability, durabilities);
  const batching = oneOf('batching', flags.batching, batchings);
  const port = optional(flags.port, (text) => readInteger('--port', text, 1, 65_535));
  const seconds = optional(flags.for, (text) => readInteger('--for', text, 1, 1_000_000));
  const load = optional(flags.load, (text) => readInteger('--load', text, 1, 100_000));
  const clients = readInteger('--clients', flags.clients, 1, 10_000_000);
  const seed = readInteger('--seed', flags.seed, 0, 2 ** 31 - 1);
  const limitTicks = optional(flags.limitTicks, (text) => readInteger('--limit-ticks', text, 1));
  const set = readSettings(flags.set);
  const functions = await readFunctionsFlag(flags.functions);
  if (
    engine.kind === 'err' ||
    transport.kind === 'err' ||
    durability.kind === 'err' ||
    batching.kind === 'err' ||
    port.kind === 'err' ||
    seconds.kind === 'err' ||
    load.kind === 'err' ||
    clients.kind === 'err' ||
    seed.kind === 'err' ||
    limitTicks.kind === 'err' ||
    set.kind === 'err' ||
    functions.kind === 'err'
  ) {
    const read = [engine, transport, durability, batching, port, seconds, load, clients, seed, set];
    const errors = [...read, limitTicks, functions].flatMap((each) =>
      each.kind === 'err' ? each.error : [],
    );
    return err(inputError(...errors));
  }
  const { limits } = defaultDeploymentOptions;
  const settleTicksMax = limitTicks.value ?? limits.exec.settleTicksMax;
  return ok({
    deployment: {
      ...defaultDeploymentOptions,
      limits: { ...limits, exec: { ...limits.exec, settleTicksMax } },
      transport: transport.value,
      durability: durability.value,
      batching: batching.value,
      portBase: port.value,
      clients: Math.max(clients.value, load.value ?? 0),
      seed: seed.value,
      functions: functions.value,
      functionsFile: flags.functions === undefined ? null : resolve(flags.functions),
    },
    folder: flags.folder ?? null,
    forMs: seconds.value === null ? null : seconds.value * 1000,
    load: load.value ?? 0,
    set: set.value,
  });
}
