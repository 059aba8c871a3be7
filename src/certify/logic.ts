/**
 * Quantifiers and predicates for the checker's formulas. A quantifier takes its body as a function,
 * and names its variables after the nesting depth. Nested formulas therefore never capture a
 * variable, and formulas that differ only in the names of a clause's variables are identical.
 */

import type { Column } from '../ir/type.ts';
import { sortOf, uninterpreted } from '../prove/encode/sorts.ts';
import { exists, forall, variable } from '../smt/build.ts';
import { type Formula, freeVariables, type Term, termKey } from '../smt/formula.ts';
import { boolSort, type Sort } from '../smt/sort.ts';

/** The column values of a fact. For a message, the destination comes first. */
export type Fact = readonly Term[];

/** A set of facts, as its membership test. */
export type FactSet = (fact: Fact) => Formula;

let depth = 0;

function quantify(bind: typeof forall, sorts: readonly Sort[], body: FactSet): Formula {
  depth += 1;
  try {
    // The dot keeps these names apart from all names of a program.
    const variables = sorts.map((sort, index) => variable(`x${depth}.${index}`, sort));
    const formula = body(variables);
    const free = new Set(freeVariables(formula).map(termKey));
    return bind(
      variables.filter((each) => free.has(termKey(each))),
      formula,
    );
  } finally {
    depth -= 1;
  }
}

/** States that `body` holds for all values of the sorts. */
export function all(sorts: readonly Sort[], body: FactSet): Formula {
  return quantify(forall, sorts, body);
}

/** States that `body` holds for some values of the sorts. */
export function some(sorts: readonly Sort[], body: FactSet): Formula {
  return quantify(exists, sorts, body);
}

/** Returns an arbitrary set of facts. Equal names give equal sets. */
export function arbitrary(name: string): FactSet {
  return (fact) => uninterpreted(name, fact, boolSort);
}

/** The name of the set of a role's members. The sort of its argument selects the role. */
export const MEMBERS = 'is a member';

export function sortsOf(columns: readonly Column[]): readonly Sort[] {
  return columns.map(({ type }) => sortOf(type));
}

/** Checks whether the formula mentions one of the variables. */
export function mentions(formula: Formula, variables: readonly Term[]): boolean {
  const keys = new Set(variables.map(termKey));
  return freeVariables(formula).some((each) => keys.has(termKey(each)));
}
