/** Writes an obligation as a plain SMT-LIB file that states the expected result, for other solvers. */

import type { Obligation } from './obligation.ts';
import { lines } from './smtlib/print.ts';
import type { Verdict } from './verdict.ts';

/** An obligation with the kind of the solver's verdict on it. */
export interface QueryResult {
  readonly obligation: Obligation;
  readonly verdict: Pick<Verdict, 'kind'>;
}

/** An obligation with the solver's whole verdict. */
export interface ObligationResult extends QueryResult {
  readonly verdict: Verdict;
}

/**
 * The result that a solver should report; null if the obligation was neither proved nor refuted.
 */
type Expectation = 'sat' | 'unsat' | null;

function expectationOf(verdict: QueryResult['verdict']): Expectation {
  if (verdict.kind === 'proved') return 'unsat';
  return verdict.kind === 'refuted' ? 'sat' : null;
}

/**
 * Returns the file for one obligation. It is SMT-LIB 2.6 without options, so any solver accepts it.
 */
export function smtFile({ obligation, verdict }: QueryResult): string {
  const { rule, lemma, title, id, hypotheses, statement } = obligation;
  return lines([
    ...[title, `${rule}, ${lemma}`, id].map((text) => `; ${oneLine(text)}`),
    `; expect: ${expectationOf(verdict) ?? 'no answer'}`,
    '(set-logic ALL)',
    ...statement.preamble,
    ...statement.hypotheses.flatMap((hypothesis, index) => [
      `; ${oneLine(hypotheses[index]?.text ?? '')}`,
      `(assert ${hypothesis})`,
    ]),
    '; the goal, negated',
    `(assert (not ${statement.goal}))`,
    '(check-sat)',
  ]);
}

/** Returns the file name of an obligation. Obligations with the same id share a file. */
export function smtFileName({ id }: Obligation): string {
  return `${id.replace('sha256:', '')}.smt2`;
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
