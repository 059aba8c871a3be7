/**
 * Rechecks verdicts with the native z3 and cvc5. Each obligation becomes a plain SMT-LIB file that
 * states the expected result. This module builds the texts and parses the output; the caller writes
 * the files and runs the solvers.
 */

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
export type Expectation = 'sat' | 'unsat' | null;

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
    ...statement.goals.map((goal) => `(assert (not ${goal}))`),
    '(check-sat)',
  ]);
}

/** Returns the file name of an obligation. Obligations with the same id share a file. */
export function smtFileName({ id }: Obligation): string {
  return `${id.replace('sha256:', '')}.smt2`;
}

export interface NativeSolver {
  readonly command: string;
  /** Arguments that make the solver read a script from standard input. */
  readonly arguments: readonly string[];
  /** The same, for the queries of certificates, which are outside the decidable fragments. */
  readonly certificateArguments: readonly string[];
}

export const nativeSolvers: readonly NativeSolver[] = [
  { command: 'z3', arguments: ['-in', '-smt2'], certificateArguments: ['-in', '-smt2'] },
  {
    command: 'cvc5',
    // Without model-based instantiation, cvc5 gives up on decidable quantified queries.
    arguments: ['--incremental', '--mbqi', '--lang', 'smt2', '-'],
    // Its conflict-based instantiation diverges on the invariants of protocols.
    certificateArguments: ['--incremental', '--enum-inst', '--no-cbqi', '--lang', 'smt2', '-'],
  },
];

/**
 * Concatenates all proved or refuted obligations, because starting a process costs more than a
 * query.
 */
export function recheckInput(answered: readonly QueryResult[]): string {
  return lines(decided(answered).flatMap((one) => [smtFile(one).trimEnd(), '(reset)']));
}

export interface Disagreement {
  readonly obligation: Obligation;
  readonly expected: Expectation;
  readonly answered: string;
}

export type Recheck =
  | {
      readonly kind: 'checked';
      readonly count: number;
      readonly disagreements: readonly Disagreement[];
    }
  /** The output does not have exactly one result per query. */
  | { readonly kind: 'failed'; readonly message: string };

/**
 * Compares a native solver's output for `recheckInput` with the verdicts. `unknown` is a
 * disagreement.
 */
export function readRecheck(answered: readonly QueryResult[], output: string): Recheck {
  const queries = decided(answered);
  const answers = output.split('\n').filter((line) => line !== '');
  const wellFormed = answers.every((answer) => /^(?:sat|unsat|unknown)$/.test(answer));
  if (!wellFormed || answers.length !== queries.length) {
    return {
      kind: 'failed',
      message: `unexpected output: ${JSON.stringify(output.slice(0, 400))}`,
    };
  }
  const disagreements = queries.flatMap(({ obligation, verdict }, index) => {
    const expected = expectationOf(verdict);
    const answer = answers[index] ?? '';
    return answer === expected ? [] : [{ obligation, expected, answered: answer }];
  });
  return { kind: 'checked', count: queries.length, disagreements };
}

function decided(answered: readonly QueryResult[]): readonly QueryResult[] {
  return answered.filter(({ verdict }) => expectationOf(verdict) !== null);
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
