/**
 * Partitioning keys, which assign the facts of a relation or channel to partitions.
 *
 * A key is a list of terms. Each term is a column index, or an expression over the variables `#0`,
 * `#1`, …, which refer to columns by position. A key therefore also applies to a channel that
 * carries the same facts under different column names.
 */

import { type Expression, substitute, variable, variablesOf } from './expression.ts';
import { printExpression } from './print/expression.ts';

export type KeyTerm = number | Expression;

/** The key of each relation and channel, by name. Facts that must be co-located have equal keys. */
export type Keys = Readonly<Record<string, readonly KeyTerm[]>>;

/** Returns the variable that refers to column `index` in a key term. */
export function keyColumn(index: number): Expression {
  return variable(`#${index}`);
}

/** Converts a key term to an expression over the given column names. */
export function keyExpression(term: KeyTerm, columns: readonly string[]): Expression {
  const named = new Map(columns.map((name, index) => [`#${index}`, variable(name)]));
  return substitute(typeof term === 'number' ? keyColumn(term) : term, named);
}

/** Returns the indices of the columns that a key term uses. */
export function columnsOfKey(term: KeyTerm): readonly number[] {
  if (typeof term === 'number') return [term];
  return variablesOf(term).map((name) => Number(name.slice(1)));
}

/** Prints keys, for example `put(k), audit(hash(v))`. */
export function printKeys(keys: Keys, columnsOf: (name: string) => readonly string[]): string {
  return Object.entries(keys)
    .map(([name, terms]) => {
      const columns = columnsOf(name);
      const texts = terms.map((term) => printExpression(keyExpression(term, columns)));
      return `${name}(${texts.join(', ')})`;
    })
    .join(', ');
}
