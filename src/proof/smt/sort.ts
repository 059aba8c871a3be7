/**
 * Sorts of the solver-independent logic. Ids, keys and values are uninterpreted. A sort is
 * plain data that contains its own definition, so declarations can be derived from the terms.
 */

export type Sort =
  | { readonly kind: 'bool' }
  | { readonly kind: 'int' }
  /** An uninterpreted sort, which has only equality. */
  | { readonly kind: 'named'; readonly name: string }
  | DatatypeSort;

/** A tuple, which SMT-LIB declares as a datatype with one constructor. */
export interface DatatypeSort {
  readonly kind: 'datatype';
  readonly name: string;
  readonly items: readonly Sort[];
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

/** Names the sort after the sorts of its items, so tuples of the same shape have the same sort. */
export function tupleSort(items: readonly Sort[]): DatatypeSort {
  const name = `tuple(${items.map(sortKey).join(',')})`;
  return { kind: 'datatype', name, items };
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
