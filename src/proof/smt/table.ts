/**
 * Batched queries: many small goals under the same hypotheses, in one script. A search over keys or
 * cuts can get its primitive facts this way and combine them itself. A goal costs a fraction of a
 * millisecond, against several milliseconds in its own script.
 *
 * A table yields no unsat cores or counterexamples. Anything that a plan relies on must be checked
 * again as an obligation.
 */

import type { Formula } from './formula.ts';
import type { Hypothesis } from './obligation.ts';
import { collectDeclarations } from './smtlib/declaration.ts';
import { lines, printStatement } from './smtlib/print.ts';
import { mainMark, printContext, printOptions, printVacuity } from './smtlib/script.ts';

export interface Table {
  readonly hypotheses: readonly Hypothesis[];
  readonly goals: readonly Formula[];
}

export type TableAnswer = 'proved' | 'refuted' | 'unknown';

export type TableVerdict =
  /** One answer per goal, in order. */
  | { readonly kind: 'answered'; readonly answers: readonly TableAnswer[] }
  | { readonly kind: 'vacuous' }
  | { readonly kind: 'unknown'; readonly reason: string }
  | { readonly kind: 'unsupported'; readonly reason: string }
  | { readonly kind: 'error'; readonly message: string };

export function tableScript({ hypotheses, goals }: Table, rlimit: number): string {
  const declarations = collectDeclarations([
    ...hypotheses.map((hypothesis) => hypothesis.formula),
    ...goals,
  ]);
  const statement = printStatement(declarations, hypotheses, goals);
  return lines([
    ...printOptions({ rlimit }),
    ...printContext(statement),
    ...printVacuity,
    `(echo "${mainMark}")`,
    ...statement.goals.map((goal) => `(push 1)(assert (not ${goal}))(check-sat)(pop 1)`),
  ]);
}
