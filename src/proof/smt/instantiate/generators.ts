/** Plans how to enumerate the values of a quantifier's variables, like the join order of a query. */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { not, variable } from '../build.ts';
import { type Compound, isOperator, type Term, type Variable } from '../formula.ts';
import { sortKey } from '../sort.ts';
import { keyOf, symbolOf } from './assignment.ts';
import { isQuantifier, operands, type Quantifier } from './normal-form.ts';

/** Reads the rows of some tables of a structure, and matches them against the arguments. */
export interface Generator {
  readonly tables: readonly string[];
  readonly args: readonly Term[];
  /** An arbitrary value of a sort, which is tried before those in the tables. */
  readonly sample?: Term;
}

/** Names the table of the values that occur as one argument of a function or relation. */
export function columnTable(application: Compound, index: number): string {
  return `${index} of ${symbolOf(application)}`;
}

/**
 * Most variables are guarded: they occur in an atom that must be true for an instance to matter. Any
 * other variable ranges over the arguments at which the query mentions a function of it, or else over
 * the values of its columns or its sort.
 */
export const generatorsOf: (quantifier: Quantifier) => readonly Generator[] = memoized(
  ({ operator, args }: Quantifier) => {
    const body = at(args, 0);
    const premises =
      operator.kind === 'forall' ? operands('or', body).map(not) : operands('and', body);
    const open = new Map(operator.variables.map((each) => [keyOf(each), each]));
    const generators: Generator[] = [];
    const isOpen = (term: Term): term is Variable =>
      term.kind === 'variable' && open.has(keyOf(term));
    const read = (application: Compound): void => {
      generators.push({ tables: [symbolOf(application)], args: application.args });
      for (const arg of application.args.filter(isOpen)) open.delete(keyOf(arg));
    };
    for (const premise of premises) if (isOperator(premise, 'apply')) read(premise);
    const applications = applicationsIn(body);
    for (const each of applications)
      if (each.sort.kind !== 'bool' && each.args.some(isOpen)) read(each);
    for (const [key, each] of open) {
      const columns = applications.flatMap((application) =>
        application.args.flatMap((arg, index) =>
          arg.kind === 'variable' && keyOf(arg) === key ? [columnTable(application, index)] : [],
        ),
      );
      const isByColumn = each.sort.kind === 'int' && columns.length > 0;
      const sample = variable('some value', each.sort);
      generators.push(
        isByColumn
          ? { tables: columns, args: [each] }
          : { tables: [sortKey(each.sort)], args: [each], sample },
      );
    }
    return generators;
  },
);

/** Returns the applications of uninterpreted functions and relations, each after its arguments. */
export const applicationsIn: (term: Term) => readonly Compound[] = memoized((term: Term) => {
  if (term.kind !== 'compound') return [];
  const inner = term.args.flatMap(applicationsIn);
  return term.operator.kind === 'apply' ? [...inner, term] : inner;
});

/** Checks whether an instance of the formula would have Skolem constants. */
export const hasWitnesses: (formula: Term) => boolean = memoized((formula: Term) => {
  if (formula.kind !== 'compound' || !formula.isQuantified) return false;
  return (
    (isQuantifier(formula) && formula.operator.kind === 'exists') || formula.args.some(hasWitnesses)
  );
});

/** Checks whether an instance of a formula in normal form may need a fact or a witness. */
export const addsFacts: (formula: Term) => boolean = memoized((formula: Term) => {
  if (isOperator(formula, 'apply') || isOperator(formula, 'exists')) return true;
  const isJunction = isOperator(formula, 'and') || isOperator(formula, 'or');
  return (isJunction || isOperator(formula, 'forall')) && formula.args.some(addsFacts);
});
