/**
 * The rows of a `min` or `max` group other than its extremum. The best of them takes over when the
 * extremum is deleted.
 */

import { defined } from '../../../../base/assert.ts';
import { compareFacts, type Fact } from '../../value.ts';
import type { Counted, TupleKey } from './tuple-heap.ts';
import { keyOfTuple, TupleHeap } from './tuple-heap.ts';

/** A multiset of tuples with access to the least or the greatest. */
export class RunnersUp {
  readonly #tuples = new Map<TupleKey, Counted>();
  readonly #heap: TupleHeap;

  constructor(first: 'least' | 'greatest') {
    this.#heap = new TupleHeap(
      first === 'least' ? compareFacts : (a: Fact, b: Fact) => compareFacts(b, a),
    );
  }

  get size(): number {
    return this.#tuples.size;
  }

  /**
   * Adds `sign` to the tuple's multiplicity. A deletion may precede its insertion within a tick.
   */
  change(sign: number, tuple: Fact): void {
    const key = keyOfTuple(tuple);
    const existing = this.#tuples.get(key);
    if (existing === undefined) {
      this.#tuples.set(key, { tuple, times: sign });
      this.#heap.push(tuple);
      return;
    }
    existing.times += sign;
    if (existing.times === 0) this.#tuples.delete(key);
  }

  /** Returns the best tuple, or null if there is none. Call it after all changes of the tick. */
  first(): Fact | null {
    const tuples = this.#tuples;
    if (tuples.size === 0) return null;
    const isLive = (tuple: Fact): boolean => tuples.has(keyOfTuple(tuple));
    const all = (): readonly Fact[] => Array.from(tuples.values(), ({ tuple }) => tuple);
    return this.#heap.top(isLive, tuples.size, all);
  }

  /** Removes the tuple and returns its multiplicity. */
  take(tuple: Fact): number {
    const key = keyOfTuple(tuple);
    const { times } = defined(this.#tuples.get(key), 'a stored tuple');
    this.#tuples.delete(key);
    return times;
  }
}
