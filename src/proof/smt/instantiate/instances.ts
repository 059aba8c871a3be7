/**
 * The ground instances of a query. This file and the normal form are all that a proof trusts: the
 * instances are satisfiable if the hypotheses are, whichever of them are chosen.
 */

import { at, invariant } from '../../../base/assert.ts';
import { implies, variable } from '../build.ts';
import { type Formula, isOperator, type Term, termKey, type Variable } from '../formula.ts';
import { boolSort } from '../sort.ts';
import { rebuild, type Substitution, substitute } from '../substitute.ts';
import { isQuantifier, isUniversal } from './normal-form.ts';

/** A formula in normal form that holds if its `flag` does, for all values of its outer variables. */
export interface Axiom {
  /** The name of the hypothesis that it is part of. */
  readonly source: string;
  readonly flag: Variable;
  readonly formula: Formula;
  /** The ground terms of the variables that enclosing quantifiers bind. */
  readonly context: Substitution;
  /** True if an instance has the flag. Any other flag is simply assumed. */
  readonly isNested: boolean;
  readonly isDeferred?: boolean;
  readonly distance?: number;
}

export interface Instance {
  readonly axiom: Axiom;
  readonly body: Formula;
}

export function bodyOf({ formula }: Axiom): Formula {
  return isUniversal(formula) ? at(formula.args, 0) : formula;
}

export function assertionOf({ axiom, body }: Instance): Formula {
  return implies(axiom.flag, body);
}

export class Instances {
  readonly all: Instance[] = [];
  /** The universal quantifiers inside instances, by the name of the flag that replaces each. */
  readonly nested: Map<string, Axiom> = new Map();
  /** The number of instantiations that led to each Skolem constant, by its name. */
  readonly #depths = new Map<string, number>();

  /** Adds an instance. `terms` has a ground term for each variable of the axiom's quantifier. */
  add(axiom: Axiom, terms: Substitution, depth: number): Instance {
    const { formula, source, context } = axiom;
    const variables = isUniversal(formula) ? formula.operator.variables : [];
    const bound = new Map(context);
    for (const key of variables.map(termKey)) {
      const term = terms.get(key);
      invariant(term !== undefined, 'an instance has a term for each variable');
      bound.set(key, term);
    }
    const instance = { axiom, body: this.#ground(bodyOf(axiom), bound, source, depth) };
    this.all.push(instance);
    return instance;
  }

  /** Returns how far a ground term is from the constants of the query. */
  depthOf(term: Term): number {
    if (term.kind !== 'compound') {
      return term.kind === 'variable' ? (this.#depths.get(term.name) ?? 0) : 0;
    }
    return 1 + Math.max(0, ...term.args.map((arg) => this.depthOf(arg)));
  }

  /** Replaces existential variables by fresh constants, and universal quantifiers by fresh flags. */
  #ground(formula: Formula, context: Substitution, source: string, depth: number): Formula {
    if (formula.kind !== 'compound' || !formula.isQuantified) return substitute(formula, context);
    if (!isQuantifier(formula)) {
      invariant(isOperator(formula, 'and') || isOperator(formula, 'or'), 'it is in normal form');
      const parts = formula.args.map((part) => this.#ground(part, context, source, depth));
      return rebuild(formula.operator, parts, boolSort);
    }
    if (formula.operator.kind === 'forall') {
      const flag = variable(`for all !${this.nested.size}`, boolSort);
      this.nested.set(flag.name, { source, flag, formula, context, isNested: true });
      return flag;
    }
    const inner = new Map(context);
    for (const each of formula.operator.variables) {
      const constant = variable(`${each.name} !${this.#depths.size}`, each.sort);
      this.#depths.set(constant.name, depth);
      inner.set(termKey(each), constant);
    }
    return this.#ground(at(formula.args, 0), inner, source, depth);
  }
}
