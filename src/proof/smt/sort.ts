/**
 * Sorts of the solver-independent logic. Ids, keys and values are uninterpreted. Tagged messages
 * and tuples are datatypes. A sort is plain data that contains its own definition, so declarations
 * can be derived from the terms.
 */

import { invariant } from '../../base/assert.ts';

export type Sort =
  | { readonly kind: 'bool' }
  | { readonly kind: 'int' }
  /** An uninterpreted sort, which has only equality. */
  | { readonly kind: 'named'; readonly name: string }
  | DatatypeSort;

/** A non-recursive algebraic datatype. */
export interface DatatypeSort {
  readonly kind: 'datatype';
  readonly name: string;
  readonly constructors: readonly Constructor[];
}

export interface Constructor {
  readonly name: string;
  readonly fields: readonly Field[];
}

export interface Field {
  readonly name: string;
  readonly sort: Sort;
}

/**
 * An uninterpreted function. Without parameters it is a constant, and with result `bool` a
 * predicate.
 */
export interface FunctionSymbol {
  readonly name: string;
  readonly parameters: readonly Sort[];
  readonly result: Sort;
}

export const boolSort: Sort = { kind: 'bool' };
export const intSort: Sort = { kind: 'int' };

export function namedSort(name: string): Sort {
  return { kind: 'named', name };
}

export function datatypeSort(name: string, constructors: readonly Constructor[]): DatatypeSort {
  invariant(constructors.length > 0, 'a datatype has a constructor');
  return { kind: 'datatype', name, constructors };
}

/**
 * Returns a datatype with one constructor. It is named after its fields' sorts, so tuples of the
 * same shape have the same sort.
 */
export function tupleSort(items: readonly Sort[]): DatatypeSort {
  const name = `tuple(${items.map(sortKey).join(',')})`;
  return datatypeSort(name, [
    { name, fields: items.map((sort, index) => ({ name: `${index}`, sort })) },
  ]);
}

export function functionSymbol(
  name: string,
  parameters: readonly Sort[],
  result: Sort,
): FunctionSymbol {
  return { name, parameters, result };
}

/** Returns a string that identifies a sort. */
export function sortKey(sort: Sort): string {
  return sort.kind === 'named' || sort.kind === 'datatype'
    ? `${sort.kind}:${sort.name}`
    : sort.kind;
}

export function sameSort(left: Sort, right: Sort): boolean {
  return left === right || sortKey(left) === sortKey(right);
}

/** Returns a string that identifies a symbol by its name and signature. */
export function symbolKey(symbol: FunctionSymbol): string {
  return `${symbol.name}(${symbol.parameters.map(sortKey).join(',')})${sortKey(symbol.result)}`;
}

export function sameSymbol(left: FunctionSymbol, right: FunctionSymbol): boolean {
  return left === right || symbolKey(left) === symbolKey(right);
}
