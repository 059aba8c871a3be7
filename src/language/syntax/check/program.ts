/**
 * The semantic checker: types, range restriction, stratification, placement, invariants and the
 * workload.
 */

import { type Diagnostic, hasErrors } from '../../../base/diagnostic.ts';
import type { Program } from '../../ir/program.ts';
import type { Lowering } from '../lower/context.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, newContext, spanOf, type TypeListener } from './context.ts';
import { expandEnumerations } from './enumerate.ts';
import { erase } from './erase.ts';
import { checkFunctions } from './function.ts';
import { inferRelations } from './infer-relations.ts';
import { checkInvariant, invariantNames, withGhostNames } from './invariant.ts';
import { checkChannel, checkRole, checkStratification } from './role.ts';
import { checkUnused } from './unused.ts';
import { checkWorkload } from './workload.ts';

export interface CheckInput {
  readonly program: Program;
  readonly lowering: Lowering;
  /**
   * True if earlier phases reported nothing. Otherwise the checks for missing and unused
   * declarations are skipped, because they would report follow-on errors.
   */
  readonly isErrorFree: boolean;
  readonly onType: TypeListener | undefined;
}

/**
 * Checks a lowered program. Returns its errors and warnings, in no particular order, and the
 * program without the constructs that exist only in the source. That program is valid if there is
 * no error. `typed` is the input with the column types of its undeclared relations.
 */
export function checkProgram({ program: lowered, lowering, isErrorFree, onType }: CheckInput): {
  readonly program: Program;
  readonly typed: Program;
  readonly diagnostics: readonly Diagnostic[];
} {
  const { program, unknown } = inferRelations(lowered, lowering);
  const context = { ...newContext(program, lowering), onType };
  const { diagnostics } = context;
  const isValid = (): boolean => isErrorFree && !hasErrors(diagnostics);
  checkFunctions(context);
  for (const role of program.roles) checkRole(role, context);
  for (const channel of program.channels) checkChannel(channel, context);
  const names = invariantNames(context);
  for (const invariant of program.invariants) checkInvariant(invariant, names, context);
  const inLemmas = withGhostNames(names, context);
  for (const lemma of program.lemmas) checkInvariant(lemma, inLemmas, context);
  checkWorkload(context);
  const erased = { ...context, program: erase(program, context) };
  for (const role of erased.program.roles) checkStratification(role, erased);
  if (isValid()) diagnostics.push(...(unknown.length > 0 ? unknown : context.unexplained));
  if (!isValid()) return { program, typed: program, diagnostics };
  checkNotEmpty(erased);
  checkUnused(erased);
  return { program: expandEnumerations(erased), typed: program, diagnostics };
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
