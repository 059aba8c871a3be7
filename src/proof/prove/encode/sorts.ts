/** Maps the language's types to SMT sorts, and builds the uninterpreted terms that connect them. */

import type { BinaryOperator } from '../../../language/ir/expression.ts';
import { printType, type Type } from '../../../language/ir/type.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import {
  boolSort,
  functionSymbol,
  intSort,
  namedSort,
  type Sort,
  sameSort,
  tupleSort,
} from '../../smt/sort.ts';

/** Returns the sort of a type. A `max` or `min` lattice has the sort of its elements. */
export function sortOf(type: Type): Sort {
  switch (type.kind) {
    case 'int':
      return intSort;
    case 'bool':
      return boolSort;
    case 'tuple':
      return tupleSort(type.items.map(sortOf));
    case 'lattice':
      if (type.lattice.kind === 'or') return boolSort;
      return type.lattice.kind === 'max' || type.lattice.kind === 'min'
        ? sortOf(type.lattice.of)
        : namedSort(printType(type));
    default:
      return namedSort(printType(type));
  }
}

/** The name of the function that `coerce` applies. */
export const COERCION = 'as a value of';

/**
 * Coerces a term to a sort through an uninterpreted function, if the sorts differ. This is needed
 * where a lattice column is used as a value of its element type, and for `[]`, which has no type. A
 * tuple keeps the items whose sorts agree.
 */
export function coerce(of: Term, sort: Sort): Term {
  if (sameSort(of.sort, sort)) return of;
  const length = of.sort.kind === 'datatype' ? of.sort.items.length : -1;
  if (sort.kind !== 'datatype' || sort.items.length !== length) {
    return uninterpreted(COERCION, [of], sort);
  }
  return smt.tuple(
    sort,
    sort.items.map((item, index) => coerce(smt.field(of, index), item)),
  );
}

/** Returns the sort of an operator's operands, or null for a comparison, which accepts any sort. */
export function operandSort(operator: BinaryOperator): Sort | null {
  if (operator === '&&' || operator === '||') return boolSort;
  return ['+', '-', '*', '/', '%'].includes(operator) ? intSort : null;
}

/** Applies an uninterpreted function, whose signature is taken from the arguments. */
export function uninterpreted(name: string, args: readonly Term[], result: Sort): Term {
  return smt.apply(
    functionSymbol(
      name,
      args.map((arg) => arg.sort),
      result,
    ),
    args,
  );
}

/** The name of the order on values that are not integers. No function of a program can have it. */
export const ORDER = 'is less than';

/** Compares non-integers with an uninterpreted predicate. `orderAxioms` makes it a total order. */
export function less(left: Term, right: Term): Formula {
  return uninterpreted(ORDER, [left, right], boolSort);
}

/** Compares two values of any one sort. */
export function isBelow(left: Term, right: Term): Formula {
  return left.sort.kind === 'int' ? smt.less(left, right) : less(left, right);
}

/** Compares two tuples lexicographically. */
export function precedes(left: readonly Term[], right: readonly Term[]): Formula {
  const [first, ...rest] = left;
  const [other, ...others] = right;
  if (first === undefined || other === undefined) return smt.falsity;
  return smt.or([
    isBelow(first, other),
    smt.and([smt.equal(first, other), precedes(rest, others)]),
  ]);
}
