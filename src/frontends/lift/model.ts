/** A class as a transition system over cells, which is what symbolic execution makes of it. */

import { defined } from '../../base/assert.ts';
import type { Span } from '../../base/source.ts';
import { type Expression, substitute, variable } from '../../language/ir/expression.ts';
import { and, call, ite, replaceCalls, type ScalarType, startsWith, subterms } from './term.ts';

/**
 * One scalar of the state for each tuple of keys. A field `m: Map<K, number>` has the cells
 * `this.m.has` and `this.m.value` with one key, and `this.m.size` with none. An expression reads a
 * cell by calling its name with the keys. The cells of an absent entry are 0, false or empty.
 */
export interface Cell {
  readonly name: string;
  readonly keys: readonly ScalarType[];
  readonly type: ScalarType;
  readonly initial: Expression;
  /** For the size of a collection, the cell whose true entries it counts. */
  readonly counts?: string;
  /** The `has` cells of the entries and optional values that this cell is part of. */
  readonly presence?: readonly string[];
}

export interface Typed {
  readonly term: Expression;
  readonly type: ScalarType;
}

export interface Parameter {
  readonly name: string;
  readonly type: ScalarType;
}

/**
 * An assignment, in terms of the arguments and the state before the call. With fewer keys than its
 * cell, it resets all entries that start with them. Writes with equal keys have equal values.
 */
export interface Write {
  readonly cell: string;
  readonly keys: readonly Expression[];
  readonly guard: Expression;
  readonly value: Expression;
}

/** A condition under which JavaScript leaves the subset, for example by adding to `undefined`. */
export interface Hazard {
  readonly when: Expression;
  readonly span: Span;
  readonly problem: string;
}

export interface Method {
  readonly name: string;
  readonly span: Span;
  /** A JavaScript expression that calls the real method of `object` with the array `args`. */
  readonly code: string;
  readonly parameters: readonly Parameter[];
  /** Resets come first. A method with writes is an update, and any other is a query. */
  readonly writes: readonly Write[];
  /** The columns of the reply, such as `threw`, `defined` and `value`. */
  readonly results: readonly (Typed & Parameter)[];
  readonly hazards: readonly Hazard[];
}

export interface ClassModel {
  readonly name: string;
  /** A JavaScript script whose value is the real class. */
  readonly code: string;
  readonly cells: readonly Cell[];
  readonly methods: readonly Method[];
  /** The text of the class's `@order` tag. */
  readonly order?: { readonly text: string; readonly span?: Span };
  /** Present if gateways serve the class. `descriptions` has each method's `Method` as JSON. */
  readonly served?: {
    readonly replicas: number;
    readonly descriptions: ReadonlyMap<string, string>;
  };
}

export function cellNamed({ cells }: ClassModel, name: string): Cell {
  return defined(
    cells.find((cell) => cell.name === name),
    'only cells are read',
  );
}

export function updatesOf({ methods }: ClassModel): readonly Method[] {
  return methods.filter(({ writes }) => writes.length > 0);
}

export function cellsRead(term: Expression): readonly string[] {
  return subterms(term).flatMap((sub) =>
    sub.kind === 'call' && sub.function.startsWith('this.') ? [sub.function] : [],
  );
}

export function readsState(term: Expression): boolean {
  return cellsRead(term).length > 0;
}

export function answersFromState({ results }: Method): boolean {
  return results.some(({ term }) => readsState(term));
}

export function termsOf({ writes, results }: Method): readonly Expression[] {
  return [
    ...writes.flatMap(({ keys, guard, value }) => [...keys, guard, value]),
    ...results.map(({ term }) => term),
  ];
}

/** The value of a cell after `writes`, in terms of the state before them. */
export function valueAfter(
  writes: readonly Write[],
  cell: string,
  keys: readonly Expression[],
): Expression {
  return writes
    .filter((write) => write.cell === cell)
    .reduce<Expression>(
      (old, write) => ite(and(write.guard, startsWith(keys, write.keys)), write.value, old),
      call(cell, ...keys),
    );
}

/** Gives the `cells` in an expression their initial values. */
export function initially(cells: readonly Cell[], term: Expression): Expression {
  return replaceCalls(term, (read) => cells.find(({ name }) => name === read.function)?.initial);
}

/** The variable that stands for a cell's key number `at`, from 0. */
export function keyName(at: number): string {
  return at === 0 ? 'k' : `k${at + 1}`;
}

export function keyVariables(keys: readonly unknown[]): readonly Expression[] {
  return keys.map((_, at) => variable(keyName(at)));
}

/** Replaces the key variables of an expression. */
export function atKeys(term: Expression, keys: readonly Expression[]): Expression {
  return substitute(term, new Map(keys.map((key, at) => [keyName(at), key])));
}
