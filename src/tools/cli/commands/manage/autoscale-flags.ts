/** Validates the flags of autoscaling. */

import { defaultLimits } from '../../../../base/limits.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { processesOf, type Target } from '../../../../service/manage/release.ts';
import { type Failure, inputError, unusable } from '../../failure.ts';
import { readModel } from '../../options/optimizer.ts';
import { allParsed, readInteger } from '../../options/values.ts';

export interface AutoscaleFlags {
  /** The utilization in percent, or true for the default. */
  readonly autoscale?: string | true | undefined;
  readonly machines?: string | undefined;
  readonly model?: string | undefined;
  readonly partition?: boolean;
  readonly functions?: string | undefined;
}

export interface AutoscaleSettings extends Omit<AutoscaleFlags, 'autoscale' | 'machines'> {
  readonly machines: number;
  /** The wanted utilization. */
  readonly percent: number;
}

/** Resolves with null without `--autoscale`. `first` is the first plan, or the reason why it is fixed. */
export async function readAutoscaleFlags(
  flags: AutoscaleFlags,
  first: Target | string,
): Promise<Result<AutoscaleSettings | null, Failure>> {
  if (flags.autoscale === undefined) return ok(null);
  if (typeof first === 'string')
    return unusable('--autoscale', `the deployment is fixed, because ${first}`);
  if (flags.machines === undefined)
    return unusable('--autoscale', 'it needs a limit, such as --machines 30');
  const parsed = allParsed({
    machines: readInteger(
      '--machines',
      flags.machines,
      processesOf(first),
      defaultLimits.machinesMax,
    ),
    percent: readInteger('--autoscale', flags.autoscale === true ? '60' : flags.autoscale, 1, 100),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const model = await readModel(flags.model ?? 'node');
  if (model.kind === 'err') return model;
  return ok({ ...flags, ...parsed.value });
}
