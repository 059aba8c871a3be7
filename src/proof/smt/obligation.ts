/**
 * Proof obligations. An obligation has named hypotheses, one goal, and the terms to show in a
 * counterexample. It is plain data, and is identified by the hash of its canonical SMT-LIB text.
 */

import { invariant } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import type { Formula, Term } from './formula.ts';
import { collectDeclarations, type Declarations } from './smtlib/declaration.ts';
import { canonicalText, printStatement, type Statement } from './smtlib/print.ts';

export interface Hypothesis {
  /** Unique within the obligation. Unsat cores refer to it. */
  readonly name: string;
  readonly formula: Formula;
  /** A description for reports. */
  readonly text: string;
}

/** A term whose value is printed in a counterexample. */
export interface ShownTerm {
  readonly label: string;
  readonly term: Term;
}

export interface Obligation {
  /** `sha256:` followed by the hash of the declarations, hypotheses and goal. */
  readonly id: string;
  /** The rule or check that needs the obligation. */
  readonly rule: string;
  readonly lemma: string;
  readonly title: string;
  readonly declarations: Declarations;
  readonly hypotheses: readonly Hypothesis[];
  readonly goal: Formula;
  readonly show: readonly ShownTerm[];
  readonly statement: Statement;
}

export type ObligationParts = Omit<Obligation, 'id' | 'declarations' | 'statement'> & {
  /**
   * Makes each tuple that no term constructs or takes apart an uninterpreted sort. A proof then holds
   * for any such values, so that about a log does not depend on the shape of its payload.
   */
  readonly hidesTuples?: boolean;
};

/** Builds an obligation, with its declarations, text and id. Hypotheses need distinct names. */
export function obligation(parts: ObligationParts): Obligation {
  const names = new Set(parts.hypotheses.map((hypothesis) => hypothesis.name));
  invariant(names.size === parts.hypotheses.length, 'hypotheses have distinct names');
  const found = collectDeclarations([
    ...parts.hypotheses.map((hypothesis) => hypothesis.formula),
    parts.goal,
    ...parts.show.map((shown) => shown.term),
  ]);
  const all = found.datatypes.map(({ name }) => name);
  const declarations = parts.hidesTuples ? found : { ...found, opened: all };
  const statement = printStatement(declarations, parts.hypotheses, parts.goal);
  const id = `sha256:${sha256(canonicalText(statement))}`;
  return { ...parts, id, declarations, statement };
}
