/**
 * Builds solver scripts. The WebAssembly solver, the reply cache, the `.smt2` files and the native
 * solvers all use the same printed statement, so they check the same query.
 */

import type { Obligation } from '../obligation.ts';
import { createNames } from './names.ts';
import { lines, printDeclarations, printTerm } from './print.ts';

/**
 * Z3's resource limit per check. It is ample for every lemma here, and takes about 1 to 5 s to
 * exhaust.
 */
export const defaultRlimit = 2_000_000;

/** Longer scripts are rejected, because the solver's running time is quadratic in the length. */
export const scriptCharactersMax = 1_000_000;

export interface ScriptOptions {
  /** Whether to request an unsat core, which makes a check up to 1.7 times slower. */
  readonly withCore?: boolean;
  readonly rlimit?: number;
  /**
   * Uses E-matching only, without model-based instantiation. The result is then `unsat` or
   * `unknown`.
   */
  readonly instantiates?: InstantiationStrategy | null;
}

/**
 * How E-matching splits cases. `structured` follows the order of the formulas. Each of the two often
 * succeeds where the other diverges.
 */
export type InstantiationStrategy = 'deep' | 'structured';

/** The marker that a script echoes before the main check. */
export const mainMark = '#main';

/** The commands that check whether the hypotheses are satisfiable. */
export const printVacuity: readonly string[] = [
  '(push 1)',
  '(echo "#vacuity")',
  '(check-sat)',
  '(pop 1)',
];

/**
 * Prints all options, even those at their defaults, because options leak from one script to the
 * next in the same solver instance. The budget is `rlimit`, which unlike a timeout is
 * deterministic.
 */
export function printOptions({
  withCore = false,
  rlimit = defaultRlimit,
  instantiates = null,
}: ScriptOptions): string[] {
  return [
    `(set-option :rlimit ${rlimit})`,
    '(set-option :timeout 4294967295)',
    `(set-option :produce-unsat-cores ${withCore})`,
    '(set-option :produce-models true)',
    '(set-option :smt.random_seed 0)',
    '(set-option :sat.random_seed 0)',
    `(set-option :auto_config ${instantiates === null})`,
    `(set-option :smt.mbqi ${instantiates === null})`,
    `(set-option :smt.case_split ${instantiates === 'structured' ? 3 : 1})`,
  ];
}

/**
 * Builds the script for an obligation. It checks that the hypotheses are satisfiable, and then that
 * they contradict the negated goal. The first `push` switches Z3 to its incremental core, which is
 * faster for small queries.
 */
export function smtScript({ statement }: Obligation, options: ScriptOptions = {}): string {
  return lines([
    ...printOptions(options),
    ...statement.preamble,
    ...statement.hypotheses.map((text, index) => `(assert (! ${text} :named h.${index}))`),
    ...printVacuity,
    `(assert (! (not ${statement.goal}) :named goal))`,
    `(echo "${mainMark}")`,
    '(check-sat)',
    '(get-info :reason-unknown)',
  ]);
}

/** Builds the follow-up query after `sat`, which requests the values of the shown terms. */
export function valuesQuery({ declarations, show }: Obligation): string {
  if (show.length === 0) return '';
  const names = createNames();
  // Replay the declarations, so that every symbol gets the same name as in the script.
  printDeclarations(declarations, names);
  const terms = show.map(({ term }) => printTerm(term, names));
  return `(get-value (${terms.join(' ')}))\n`;
}
