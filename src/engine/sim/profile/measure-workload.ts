/** Profiles a program's declared workload, with size limits and diagnostics around the profiler. */

import { sum } from '../../../base/collections.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { runTimeSliced } from '../../../base/time-slice.ts';
import type { Program } from '../../../language/ir/program.ts';
import { isStale } from '../../../language/ir/stale.ts';
import { planMessages } from '../../../language/plan/messages.ts';
import { describeFault } from '../../exec/fault.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { nominalLoad } from './nominal-load.ts';
import {
  defaultLoadOptions,
  type MeasuredLoad,
  measureLoad,
  measureLoadTimeSliced,
} from './profiler.ts';

interface MeasureOptions {
  readonly seed: number;
  readonly functions: ExternalFunctions;
  /** Once it aborts, each phase of the run stops after one command. */
  readonly signal?: AbortSignal;
  readonly saturates?: boolean;
  readonly hasBursts?: boolean;
}

/**
 * The most clauses that a profiled program may have. Compiled code takes about 16 kB per clause.
 */
const measuredClausesMax = 40_000;

/**
 * The commands to count if the busiest member or key is a matter of chance. The share of one member
 * in three then has a relative standard error of 6 %.
 */
const sampledCommands = 600;

/**
 * The run of a program with stale outputs. Its plans may spread clients over replicas that gossip
 * after 10 ms, so it needs many clients, and lasts 10 + 40 ms at the nominal rate.
 */
const gossipingRun = { warmup: 500, commands: 2_000, clientsMax: 256 };

/** The most clauses in one role. Compiling a role cannot be interrupted. */
export const measuredRoleClausesMax = 5_000;

/**
 * Profiles the workload. A program that is too large to run gets `nominalLoad` instead. The errors
 * are PL0001 (no workload), PL0002 (a runtime fault) and PL0003 (an unanswered command).
 */
export async function measureWorkload(
  program: Program,
  { seed, functions, signal, saturates = false, hasBursts = false }: MeasureOptions,
): Promise<Result<MeasuredLoad, readonly Diagnostic[]>> {
  const { name, roles, workload } = program;
  if (workload === null) return err([planMessages.report('PL0001', undefined, { program: name })]);
  const sizes = roles.map((role) => role.clauses.length);
  const clauses = sum(sizes);
  const isTooLong = clauses > measuredClausesMax || Math.max(...sizes) > measuredRoleClausesMax;
  const isUneven = workload.zipf !== undefined || workload.commands.some(({ toAny }) => toAny);
  const commands = isUneven ? sampledCommands : defaultLoadOptions.commands;
  const options = {
    ...defaultLoadOptions,
    ...(program.channels.some(isStale) ? gossipingRun : { commands }),
    seed,
    functions,
    saturates,
    hasBursts,
  };
  if (isTooLong) return ok(nominalLoad(program, options.commands));
  const profile = await runTimeSliced(measureLoadTimeSliced(program, options), signal);
  if (profile.kind === 'err') {
    const fault = describeFault(profile.error);
    return err([planMessages.report('PL0002', undefined, { program: name, fault })]);
  }
  const { answered } = profile.value;
  // The run ends at an unanswered command, so its counts would not be costs per command.
  if (answered === profile.value.commands) return profile;
  return err([planMessages.report('PL0003', undefined, { program: name, answered })]);
}

/**
 * Profiles 30 commands at 10 per second, so that timers of about a second fire during the run.
 * Returns null after a runtime fault.
 */
export function measureAtLowRate(
  program: Program,
  { seed, functions }: Omit<MeasureOptions, 'signal'>,
): MeasuredLoad | null {
  const options = { ...defaultLoadOptions, commands: 30, seed, functions, nominalRate: 10 };
  const profile = measureLoad(program, options);
  return profile.kind === 'ok' ? profile.value : null;
}

/** Profiles each program in order, and stops at the first error. */
export async function measureEach(
  programs: readonly Program[],
  options: MeasureOptions,
): Promise<Result<readonly { program: Program; profile: MeasuredLoad }[], readonly Diagnostic[]>> {
  const found: { program: Program; profile: MeasuredLoad }[] = [];
  for (const program of programs) {
    const profile = await measureWorkload(program, options);
    if (profile.kind === 'err') return profile;
    found.push({ program, profile: profile.value });
  }
  return ok(found);
}
