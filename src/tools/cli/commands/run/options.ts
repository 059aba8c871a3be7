/** Validates the flags of `run`. */

import { err, ok, type Result } from '../../../../base/result.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../service/runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import { type Engine, readEngine } from '../../options/engine.ts';
import { type RuntimeFlags, readRuntimeFlags } from '../../options/runtime.ts';
import { allParsed, optional, readInteger, readSeconds } from '../../options/values.ts';
import type { AutoscaleFlags } from '../manage/autoscale-flags.ts';

export interface RunFlags extends RuntimeFlags, Omit<AutoscaleFlags, 'functions'> {
  readonly fixed?: boolean;
  readonly engine?: string;
  readonly port?: string;
  readonly http?: string;
  readonly for?: string;
  readonly clients?: string;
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
    seconds: optional(flags.for, (text) => readSeconds('--for', text, 1)),
    load: optional(flags.clients, (text) => readInteger('--clients', text, 1, 100_000)),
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
