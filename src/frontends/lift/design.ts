/** A replicated design: a product of lattices, and how the class's cells are read from it. */

import type { Expression } from '../../language/ir/expression.ts';
import type { Type } from '../../language/ir/type.ts';
import { call, type ScalarType } from './term.ts';

/** What a call merges into a summary. It depends on the arguments only, never on the state. */
export interface Delta {
  readonly method: string;
  readonly keys: readonly Expression[];
  readonly guard: Expression;
  readonly value: Expression;
}

/**
 * A map from keys to a lattice, which becomes one relation.
 *
 * `max` and `min` keep the extreme delta. `lex` keeps, of pairs, the greatest first component and
 * then the least second one. `sum` keeps one amount for each request, so a retry counts once.
 */
export interface Summary {
  readonly name: string;
  readonly keys: readonly ScalarType[];
  readonly merge: 'max' | 'min' | 'lex' | 'sum';
  readonly type: Type;
  /**
   * True for a `sum` whose last two keys are a timestamp and a rank. A lookup then adds the entries
   * that are later than the given pair, which is the position of the last assignment.
   */
  readonly isTimed?: boolean;
  readonly deltas: readonly Delta[];
}

/** How a cell is recovered, in terms of its key variables. */
export interface Coupling {
  /** Reads summaries and the sizes of collections. */
  readonly value: Expression;
  /** A condition on other cells. Where it is false, this cell cannot be observed. */
  readonly when: Expression;
}

export interface Design {
  readonly summaries: readonly Summary[];
  /** Has every cell but the sizes, which are counted. */
  readonly couplings: ReadonlyMap<string, Coupling>;
}

/** Reads a summary: the total of a `sum`, or else a list that is empty or holds the element. */
export function lookup(summary: string, keys: readonly Expression[]): Expression {
  return call(`@${summary}`, ...keys);
}

/** Splits keys into those that a lookup matches exactly, and the position in a timed sum. */
export function splitKeys<T>(
  { isTimed }: Pick<Summary, 'isTimed'>,
  keys: readonly T[],
): readonly [readonly T[], readonly T[]] {
  return isTimed ? [keys.slice(0, -2), keys.slice(-2)] : [keys, []];
}

export function summaryCalled(summaries: readonly Summary[], called: string): Summary | undefined {
  return summaries.find(({ name }) => `@${name}` === called);
}
