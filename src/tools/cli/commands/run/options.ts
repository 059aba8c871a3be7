/** The flags of `run`: their help text, and their validation. */

import type { Command } from 'commander';
import { err, ok, type Result } from '../../../../base/result.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../service/runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import { type Engine, engineOption, readEngine } from '../../options/engine.ts';
import { addRuntimeOptions, type RuntimeFlags, readRuntimeFlags } from '../../options/runtime.ts';
import { functionsOption, setOption } from '../../options/shared.ts';
import { allParsed, optional, readInteger } from '../../options/values.ts';
import { type AutoscaleFlags, addAutoscaleOptions } from '../manage/options.ts';

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineRun(program: Command): Command {
  const command = program
    .command('run')
    .summary('run a plan or a program on real processes')
    .description(
      `Runs a plan or a program on this machine until Ctrl-C. Each machine of the deployment becomes
one process, and the processes communicate over loopback. With --folder, a replicated service is
managed: apply, status, backup and restore work on it.

  optimize run paxos.ir --http 8080
  optimize run plan.json --load 64 --for 10
  optimize run plan.json --engine dfir
  optimize run latest --durability each`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .addOption(engineOption())
    .option('--port <n>', 'first of the consecutive ports to listen on (default: any free ports)')
    .option('--http <port>', 'also serve requests as HTTP and JSON on this loopback port')
    .option('--for <seconds>', 'stop after this time')
    .option('--load <clients>', "generate the program's workload with this many clients")
    .option('--folder <folder>', 'where to keep logs and data (default: a new folder in .compart)');
  return addRuntimeOptions(addAutoscaleOptions(command))
    .addOption(setOption())
    .addOption(functionsOption())
    .option('--json', 'print JSON statistics on exit', false);
}

export interface RunFlags extends RuntimeFlags, Omit<AutoscaleFlags, 'functions'> {
  readonly fixed?: boolean;
  readonly engine: string;
  readonly port?: string;
  readonly http?: string;
  readonly for?: string;
  readonly load?: string;
  readonly folder?: string;
  readonly json: boolean;
}

export interface RunOptions {
  readonly deployment: Omit<DeploymentOptions, 'folder' | 'onEvent'>;
  readonly engine: Engine;
  readonly folder: string | null;
  /** The gateway's port, or null for no gateway. Port 0 is any free one. */
  readonly http: number | null;
  readonly forMs: number | null;
  /** The number of clients that generate the workload, or 0 for none. */
  readonly load: number;
  readonly set: Readonly<Record<string, number>>;
}

export async function readRunFlags(flags: RunFlags): Promise<Result<RunOptions, Failure>> {
  const parsed = allParsed({
    engine: readEngine(flags.engine),
    port: optional(flags.port, (text) => readInteger('--port', text, 1, 65_535)),
    http: optional(flags.http, (text) => readInteger('--http', text, 0, 65_535)),
    seconds: optional(flags.for, (text) => readInteger('--for', text, 1, 1_000_000)),
    load: optional(flags.load, (text) => readInteger('--load', text, 1, 100_000)),
    runtime: await readRuntimeFlags(flags),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { engine, port, http, seconds, load, runtime } = parsed.value;
  const { set, ...settings } = runtime;
  return ok({
    deployment: {
      ...defaultDeploymentOptions,
      ...settings,
      portBase: port,
      // The load must stay within the first half of the ids, since gateways have the second.
      clients: Math.max(settings.clients, 2 * (load ?? 0)),
    },
    engine,
    folder: flags.folder ?? null,
    http,
    forMs: seconds === null ? null : seconds * 1000,
    load: load ?? 0,
    set,
  });
}
