/**
 * The rows of an aggregate's group. It chains them by the hash that the tables of relations use.
 */

import { defined } from '../../../../base/assert.ts';
import { compareFacts, type Fact } from '../../value.ts';
import { hashValue } from './hash.ts';
import { TupleHeap } from './tuple-heap.ts';

/** A tuple in the chain of its hash. A hash costs far less than a string that identifies a record. */
interface Entry {
  readonly tuple: Fact;
  times: number;
  next: Entry | undefined;
}

const orders = { least: compareFacts, greatest: (a: Fact, b: Fact) => compareFacts(b, a) };

/** A multiset of tuples, which may give access to the least or the greatest. */
export class TupleMultiset {
  /** The number of distinct tuples. */
  size = 0;
  readonly #chains = new Map<number, Entry>();
  readonly #heap: TupleHeap | null;

  constructor(first: 'least' | 'greatest' | null) {
    this.#heap = first && new TupleHeap(orders[first]);
  }

  /**
   * Adds `sign` to the tuple's multiplicity, and returns the change in `size`. A deletion may precede its
   * insertion within a tick.
   */
  change(sign: number, tuple: Fact): -1 | 0 | 1 {
    const hash = hashOf(tuple);
    const existing = this.#find(hash, tuple);
    if (existing === undefined) {
      this.#chains.set(hash, { tuple, times: sign, next: this.#chains.get(hash) });
      this.#heap?.push(tuple);
      this.size += 1;
      return 1;
    }
    existing.times += sign;
    if (existing.times !== 0) return 0;
    this.#remove(hash, existing);
    return -1;
  }

  /** Returns the best tuple, or null if there is none. Call it after all changes of the tick. */
  first(): Fact | null {
    if (this.size === 0) return null;
    const isLive = (tuple: Fact): boolean => this.#find(hashOf(tuple), tuple) !== undefined;
    return defined(this.#heap, 'an extremum has a heap').top(isLive, this.size, () => this.all());
  }

  /** Removes the tuple and returns its multiplicity. */
  take(tuple: Fact): number {
    const hash = hashOf(tuple);
    const entry = defined(this.#find(hash, tuple), 'a stored tuple');
    this.#remove(hash, entry);
    return entry.times;
  }

  /** Returns the distinct tuples, in no particular order. */
  all(): readonly Fact[] {
    const tuples: Fact[] = [];
    for (const first of this.#chains.values()) {
      for (let entry: Entry | undefined = first; entry; entry = entry.next)
        tuples.push(entry.tuple);
    }
    return tuples;
  }

  #find(hash: number, tuple: Fact): Entry | undefined {
    let entry = this.#chains.get(hash);
    while (entry !== undefined && compareFacts(entry.tuple, tuple) !== 0) entry = entry.next;
    return entry;
  }

  #remove(hash: number, entry: Entry): void {
    let before = defined(this.#chains.get(hash), 'an entry is in its chain');
    this.size -= 1;
    if (before !== entry) {
      while (before.next !== entry) before = defined(before.next, 'an entry is in its chain');
      before.next = entry.next;
    } else if (entry.next === undefined) this.#chains.delete(hash);
    else this.#chains.set(hash, entry.next);
  }
}

/** Keeps 30 bits, so that the map's key is a small integer and needs no allocation. */
function hashOf(tuple: Fact): number {
  return hashValue(tuple) >> 2;
}
