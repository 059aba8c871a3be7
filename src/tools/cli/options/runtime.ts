/** Validates the flags that `run` and `node` share. */

import { resolve } from 'node:path';
import { ok } from '../../../base/result.ts';
import { defaultRuntimeLimits } from '../../../service/runtime/limits.ts';
import type { DeploymentOptions } from '../../../service/runtime/supervisor/deployment-options.ts';
import {
  allParsed,
  oneOf,
  optional,
  type Parsed,
  readFunctionsFlag,
  readInteger,
  readSettings,
} from './values.ts';

export interface RuntimeFlags {
  readonly durability: string;
  readonly batching: string;
  readonly onFault: string;
  readonly insecure: boolean;
  readonly clientIds: string;
  readonly seed: string;
  readonly limitTicks?: string;
  readonly set: readonly string[];
  readonly functions?: string;
}

export interface RuntimeOptions
  extends Pick<
    DeploymentOptions,
    | 'durability'
    | 'batching'
    | 'isSecure'
    | 'clients'
    | 'seed'
    | 'limits'
    | 'functions'
    | 'functionsFile'
  > {
  readonly set: Readonly<Record<string, number>>;
}

export async function readRuntimeFlags(flags: RuntimeFlags): Promise<Parsed<RuntimeOptions>> {
  const parsed = allParsed({
    durability: oneOf('durability', flags.durability, ['none', 'group', 'each'] as const),
    batching: oneOf('batching', flags.batching, ['tick', 'none'] as const),
    onFault: oneOf('reaction to faults', flags.onFault, ['skip', 'stop'] as const),
    clients: readInteger('--client-ids', flags.clientIds, 1, 10_000_000),
    seed: readInteger('--seed', flags.seed, 0, 2 ** 31 - 1),
    limitTicks: optional(flags.limitTicks, (text) => readInteger('--limit-ticks', text, 1)),
    set: readSettings(flags.set),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err') return parsed;
  const { durability, batching, onFault, clients, seed, limitTicks, set, functions } = parsed.value;
  const { exec } = defaultRuntimeLimits;
  const settleTicksMax = limitTicks ?? exec.settleTicksMax;
  return ok({
    limits: { ...defaultRuntimeLimits, exec: { ...exec, settleTicksMax, onFault } },
    durability,
    batching,
    isSecure: !flags.insecure,
    clients,
    seed,
    functions,
    functionsFile: flags.functions === undefined ? null : resolve(flags.functions),
    set,
  });
}
