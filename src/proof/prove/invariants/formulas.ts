/** Builds the predicates of relations, and quantifies the variables of clauses. */

import { and, exists, forall, variable } from '../../smt/build.ts';
import {
  type Formula,
  freeVariables,
  type Term,
  termKey,
  type Variable,
} from '../../smt/formula.ts';
import { boolSort } from '../../smt/sort.ts';
import type { Relation } from '../encode/relational.ts';
import { uninterpreted } from '../encode/sorts.ts';
import { Matcher } from './claim.ts';

/** States that a fact is in some set. */
export type Facts = (args: readonly Term[]) => Formula;

export function predicate(name: string, args: readonly Term[]): Formula {
  return uninterpreted(name, args, boolSort);
}

/** Returns one variable for each column of a relation. */
export function columnVariables({ name, columns }: Relation): readonly Variable[] {
  return columns.map(({ sort }, at) => variable(`${name}:${at}`, sort));
}

interface HasVariables {
  readonly variables: readonly Variable[];
}

/** Universally quantifies the clause's variables that occur in the formula. */
export function forAllOf(clause: HasVariables, formula: Formula): Formula {
  return forall(ownFreeVariables(clause, formula), formula);
}

/** Existentially quantifies the clause's variables that occur in the formula. */
export function existsOf(clause: HasVariables, formula: Formula): Formula {
  return exists(ownFreeVariables(clause, formula), formula);
}

/** States that `body` holds for some values of the clause under which `patterns` equal `terms`. */
export function derivationFormula(
  clause: HasVariables,
  body: Formula,
  patterns: readonly Term[],
  terms: readonly Term[],
): Formula {
  const matcher = new Matcher(clause.variables);
  matcher.add(patterns, terms);
  const matched = [...matcher.equations, body].map((each) => matcher.of(each));
  return existsOf(clause, and(matched));
}

function ownFreeVariables({ variables }: HasVariables, formula: Formula): readonly Variable[] {
  const own = new Set(variables.map(termKey));
  return freeVariables(formula).filter((each) => own.has(termKey(each)));
}
