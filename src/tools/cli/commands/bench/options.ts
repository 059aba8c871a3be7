/** Validates the flags of `bench`. */

import { resolve } from 'node:path';
import { err, ok, type Result } from '../../../../base/result.ts';
import { type CapacitySettings, defaultWarmupMs } from '../../../../service/measure/capacity.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../service/runtime/supervisor/deployment-options.ts';
import { type Failure, inputError } from '../../failure.ts';
import { type Engine, readEngine } from '../../options/engine.ts';
import type { PlanFlags } from '../../options/planning.ts';
import {
  allParsed,
  oneOf,
  optional,
  readFunctionsFlag,
  readInteger,
  readSeconds,
} from '../../options/values.ts';

/** A comparison has many short windows. A running deployment is warm, and gets a single window. */
const defaultSeconds = {
  comparison: { window: 1.5, warmup: defaultWarmupMs / 1000 },
  deployment: { window: 10, warmup: 5 },
};
const defaultRounds = 12;

export interface BenchFlags extends PlanFlags {
  readonly engine?: string;
  readonly batching: string;
  readonly durability: string;
  readonly cap?: string;
  readonly peers?: string;
  readonly credentials?: string;
  readonly insecure: boolean;
  readonly clients?: string;
  readonly duration?: string;
  readonly repeats?: string;
  readonly warmup?: string;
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
    duration: optional(flags.duration, (text) => readSeconds('--duration', text, 1)),
    warmup: optional(flags.warmup, (text) => readSeconds('--warmup', text, 0)),
    repeats: integer('--repeats', flags.repeats, 1, 1000),
    batching: oneOf('batching', flags.batching, ['tick', 'none'] as const),
    durability: oneOf('durability', flags.durability, ['none', 'group', 'each'] as const),
    seed: readInteger('--seed', flags.seed, 0, 2 ** 31 - 1),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { cap, engine, clients, duration, warmup, repeats, ...deployment } = parsed.value;
  const functionsFile = flags.functions === undefined ? null : resolve(flags.functions);
  const defaults = defaultSeconds[flags.peers === undefined ? 'comparison' : 'deployment'];
  return ok({
    engine,
    share: cap === null ? null : cap / 100,
    clients,
    windowMs: 1000 * (duration ?? defaults.window),
    warmupMs: 1000 * (warmup ?? defaults.warmup),
    rounds: repeats ?? defaultRounds,
    measuresLatency: true,
    deployment: { ...defaultDeploymentOptions, ...deployment, functionsFile },
  });
}
