/**
 * The semantic checker: types, range restriction, stratification, placement, invariants and the
 * workload.
 */

import { type Diagnostic, hasErrors } from '../../base/diagnostic.ts';
import type { Program } from '../../ir/program.ts';
import type { Lowering } from '../lower/context.ts';
import type { Scope } from '../lower/scope.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, spanOf } from './context.ts';
import { checkFunctions } from './function.ts';
import { checkInvariant, invariantNames } from './invariant.ts';
import { checkChannel, checkRole } from './role.ts';
import { checkUnused } from './unused.ts';
import { checkWorkload } from './workload.ts';

export interface CheckInput {
  readonly program: Program;
  readonly scope: Scope;
  readonly lowering: Lowering;
  /**
   * True if earlier phases reported nothing. Otherwise the checks for missing and unused
   * declarations are skipped, because they would report follow-on errors.
   */
  readonly isErrorFree: boolean;
}

/** Returns the errors and warnings of a lowered program, in no particular order. */
export function checkProgram(input: CheckInput): readonly Diagnostic[] {
  const { program, scope, lowering, isErrorFree } = input;
  const diagnostics: Diagnostic[] = [];
  const context: Context = {
    program,
    channels: new Map(program.channels.map((channel) => [channel.name, channel])),
    functions: new Map(program.functions.map((declaration) => [declaration.name, declaration])),
    scope,
    lowering,
    diagnostics,
  };
  checkFunctions(context);
  for (const role of program.roles) checkRole(role, context);
  for (const channel of program.channels) checkChannel(channel, context);
  const names = invariantNames(context);
  for (const invariant of [...program.invariants, ...program.lemmas]) {
    checkInvariant(invariant, names, context);
  }
  checkWorkload(context);
  if (isErrorFree && !hasErrors(diagnostics)) {
    checkNotEmpty(context);
    checkUnused(context);
  }
  return diagnostics;
}

/** Checks that the program has a role and a clause, and that its workload has a command. */
function checkNotEmpty(context: Context): void {
  const { program, diagnostics } = context;
  const { workload } = program;
  const start = { start: 0, end: 0 };
  if (program.roles.every((role) => role.external)) {
    diagnostics.push(syntaxMessages.report('IR0112', start, { missing: 'role' }));
  } else if (program.roles.every((role) => role.clauses.length === 0)) {
    diagnostics.push(syntaxMessages.report('IR0112', start, { missing: 'clause' }));
  }
  if (workload !== null && workload.commands.length === 0) {
    diagnostics.push(syntaxMessages.report('IR0610', spanOf(context, workload), {}));
  }
}
