/** A map whose keys are tuples. A hash costs far less than a string that identifies a record. */

import { defined } from '../../../../base/assert.ts';
import { compareFacts, type Fact } from '../../value.ts';
import { hashValue } from './hash.ts';

/** An entry holds its key, and the link to the next entry with the same hash. */
export interface TupleEntry<Entry> {
  readonly tuple: Fact;
  readonly hash: number;
  next: Entry | undefined;
}

/** Keeps 30 bits, so that the map's key is a small integer and needs no allocation. */
export function hashOfTuple(tuple: Fact): number {
  return hashValue(tuple) >> 2;
}

/** Chains its entries by `hashOfTuple`. */
export class TupleMap<Entry extends TupleEntry<Entry>> {
  readonly #chains = new Map<number, Entry>();

  find(tuple: Fact, hash: number = hashOfTuple(tuple)): Entry | undefined {
    let entry = this.#chains.get(hash);
    while (entry !== undefined && compareFacts(entry.tuple, tuple) !== 0) entry = entry.next;
    return entry;
  }

  /** The map must not have an entry with the same tuple. */
  add(entry: Entry): void {
    entry.next = this.#chains.get(entry.hash);
    this.#chains.set(entry.hash, entry);
  }

  remove(entry: Entry): void {
    let before = defined(this.#chains.get(entry.hash), 'an entry is in its chain');
    if (before !== entry) {
      while (before.next !== entry) before = defined(before.next, 'an entry is in its chain');
      before.next = entry.next;
    } else if (entry.next === undefined) this.#chains.delete(entry.hash);
    else this.#chains.set(entry.hash, entry.next);
  }

  /** Returns the entries, in no particular order. */
  entries(): readonly Entry[] {
    const entries: Entry[] = [];
    for (const first of this.#chains.values()) {
      for (let entry: Entry | undefined = first; entry; entry = entry.next) entries.push(entry);
    }
    return entries;
  }

  clear(): void {
    this.#chains.clear();
  }
}
