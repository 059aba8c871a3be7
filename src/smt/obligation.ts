/**
 * Proof obligations. An obligation has named hypotheses, one goal, and the terms to show in a
 * counterexample. It is plain data, and is identified by the hash of its canonical SMT-LIB text.
 */

import { invariant } from '../base/assert.ts';
import { sha256 } from '../base/digest.ts';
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
  /** Whether the obligation is about one match, or about a bounded model of the rule. */
  readonly kind: 'instance' | 'bounded';
  readonly title: string;
  readonly declarations: Declarations;
  readonly hypotheses: readonly Hypothesis[];
  readonly goal: Formula;
  readonly show: readonly ShownTerm[];
  /**
   * The names of the hypotheses that are side conditions of the rule. Dropping any one must refute
   * the goal.
   */
  readonly conditions: readonly string[];
  /**
   * Whether the obligation is outside the decidable fragments. The solver then tries quantifier
   * instantiation, which either finds a proof or ends with `unknown`.
   */
  readonly instantiates: boolean;
  readonly statement: Statement;
}

export type ObligationParts = Omit<
  Obligation,
  'id' | 'declarations' | 'conditions' | 'instantiates' | 'statement'
> & {
  readonly conditions?: readonly string[];
  readonly instantiates?: boolean;
};

/**
 * Builds an obligation, computing its declarations, text and id. Throws if two hypotheses share a
 * name, or if a condition is not a hypothesis.
 */
export function obligation(parts: ObligationParts): Obligation {
  const names = new Set(parts.hypotheses.map((hypothesis) => hypothesis.name));
  invariant(names.size === parts.hypotheses.length, 'hypotheses have distinct names');
  const { conditions = [], instantiates = false } = parts;
  invariant(
    conditions.every((name) => names.has(name)),
    'conditions are hypotheses',
  );
  const declarations = collectDeclarations([
    ...parts.hypotheses.map((hypothesis) => hypothesis.formula),
    parts.goal,
    ...parts.show.map((shown) => shown.term),
  ]);
  const statement = printStatement(declarations, parts.hypotheses, [parts.goal]);
  const id = `sha256:${sha256(canonicalText(statement))}`;
  return { ...parts, id, declarations, conditions, instantiates, statement };
}

/** Returns the obligation without one hypothesis, to test whether that hypothesis is necessary. */
export function withoutHypothesis(whole: Obligation, name: string): Obligation {
  const { id: _id, declarations: _declarations, statement: _statement, ...parts } = whole;
  return obligation({
    ...parts,
    title: `${whole.title}, without ${name}`,
    hypotheses: whole.hypotheses.filter((hypothesis) => hypothesis.name !== name),
    conditions: whole.conditions.filter((condition) => condition !== name),
  });
}
