/** What a command of the declared workload costs, counted in a simulated run that is long enough for the program. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { inTurns } from '../../base/turns.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import type { Program } from '../../ir/program.ts';
import { planMessages } from '../../plan/messages.ts';
import {
  defaultLoadOptions,
  describeLoadFault,
  type MeasuredLoad,
  measureInTurns,
  measureLoad,
} from './load-profile.ts';
import { nominalLoad } from './nominal-load.ts';

interface MeasureOptions {
  readonly seed: number;
  readonly functions: ExternalFunctions;
  /** When it fires, one command is enough. */
  readonly signal?: AbortSignal;
}

/** Clauses of a program that is measured: its roles become code of about 16 kB of memory a clause. */
export const measuredClausesMax = 40_000;

/** And of one of its roles: a role is compiled at once, and until that is over no signal is heard. */
export const measuredRoleClausesMax = 5_000;

/**
 * A program that is too long to be run costs what `nominalLoad` says, and all commands count as left out. The errors: no
 * workload, a fault of the program, a command that is never answered.
 */
export async function measureWorkload(
  program: Program,
  { seed, functions, signal }: MeasureOptions,
): Promise<Result<MeasuredLoad, readonly Diagnostic[]>> {
  const { name, roles, workload } = program;
  if (workload === null) return err([planMessages.report('PL0001', undefined, { program: name })]);
  const sizes = roles.map((role) => role.clauses.length);
  const clauses = sizes.reduce((sum, size) => sum + size, 0);
  const isTooLong = clauses > measuredClausesMax || Math.max(...sizes) > measuredRoleClausesMax;
  const options = { ...defaultLoadOptions, seed, functions };
  if (isTooLong) return ok(nominalLoad(program, options.commands));
  const profile = await inTurns(measureInTurns(program, options), signal);
  if (profile.kind === 'err') {
    const fault = describeLoadFault(profile.error);
    return err([planMessages.report('PL0002', undefined, { program: name, fault })]);
  }
  const { commands, answered } = profile.value;
  // The run ends at such a command: what it counted is no cost of a command.
  if (answered === commands) return profile;
  return err([planMessages.report('PL0003', undefined, { program: name, answered })]);
}

/**
 * The same where commands come so slowly that whatever takes a second has its time between them: ten a second. Null when the
 * program can't be measured.
 */
export function measureSlowly(
  program: Program,
  { seed, functions }: Omit<MeasureOptions, 'signal'>,
): MeasuredLoad | null {
  const options = { ...defaultLoadOptions, commands: 30, seed, functions, nominalRate: 10 };
  const profile = measureLoad(program, options);
  return profile.kind === 'ok' ? profile.value : null;
}

/** The first error of any of them. */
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
