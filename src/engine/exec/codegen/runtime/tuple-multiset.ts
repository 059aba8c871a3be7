/** The rows of an aggregate's group. */

import { defined } from '../../../../base/assert.ts';
import { compareFacts, type Fact } from '../../value.ts';
import { TupleHeap } from './tuple-heap.ts';
import { hashOfTuple, type TupleEntry, TupleMap } from './tuple-map.ts';

interface Row extends TupleEntry<Row> {
  times: number;
}

const orders = { least: compareFacts, greatest: (a: Fact, b: Fact) => compareFacts(b, a) };

/** A multiset of tuples, which may give access to the least or the greatest. */
export class TupleMultiset {
  /** The number of distinct tuples. */
  size = 0;
  readonly #rows = new TupleMap<Row>();
  readonly #heap: TupleHeap | null;

  constructor(first: 'least' | 'greatest' | null) {
    this.#heap = first && new TupleHeap(orders[first]);
  }

  /**
   * Adds `sign` to the tuple's multiplicity, and returns the change in `size`. A deletion may precede its
   * insertion within a tick.
   */
  change(sign: number, tuple: Fact): -1 | 0 | 1 {
    const hash = hashOfTuple(tuple);
    const existing = this.#rows.find(tuple, hash);
    if (existing === undefined) {
      this.#rows.add({ tuple, hash, next: undefined, times: sign });
      this.#heap?.push(tuple);
      this.size += 1;
      return 1;
    }
    existing.times += sign;
    if (existing.times !== 0) return 0;
    this.#remove(existing);
    return -1;
  }

  /** Returns the best tuple, or null if there is none. Call it after all changes of the tick. */
  first(): Fact | null {
    if (this.size === 0) return null;
    const isLive = (tuple: Fact): boolean => this.#rows.find(tuple) !== undefined;
    return defined(this.#heap, 'an extremum has a heap').top(isLive, this.size, () => this.all());
  }

  /** Removes the tuple and returns its multiplicity. */
  take(tuple: Fact): number {
    const row = defined(this.#rows.find(tuple), 'a stored tuple');
    this.#remove(row);
    return row.times;
  }

  /** Returns the distinct tuples, in no particular order. */
  all(): readonly Fact[] {
    return this.#rows.entries().map(({ tuple }) => tuple);
  }

  #remove(row: Row): void {
    this.#rows.remove(row);
    this.size -= 1;
  }
}
