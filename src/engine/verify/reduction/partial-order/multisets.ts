/**
 * Interned multisets of message ids, with saturating counts. They bound how often each message may
 * arrive.
 */
import { compareNumbers } from '../../../../base/order.ts';
import { getOrCompute } from '../../model/caches.ts';
import { Interner, packNumbers } from '../../model/packed-numbers.ts';
import { mergeSorted, without } from '../../model/sorted-lists.ts';

/** The id of a multiset. */
export type Multiset = number;

export const emptySet: Multiset = 0;

/** Counts saturate at this value, which stands for any number of copies. */
export const saturatedCount = 3;

export class Multisets {
  readonly #lists = new Interner<readonly number[]>();
  readonly #sums = new Map<number, Multiset>();
  readonly #unions = new Map<number, Multiset>();
  readonly #repeated = new Map<Multiset, Multiset>();

  constructor() {
    this.#idOf([]);
  }

  of(items: readonly number[]): Multiset {
    return items.length === 0 ? emptySet : this.#idOf(items.toSorted(compareNumbers));
  }

  /** Returns the elements in ascending order, with repetitions. */
  items(set: Multiset): readonly number[] {
    return this.#lists.at(set);
  }

  distinct(set: Multiset): readonly number[] {
    return this.items(set).filter((item, at, list) => item !== list[at - 1]);
  }

  /** Adds the counts. */
  sum(a: Multiset, b: Multiset): Multiset {
    if (a === emptySet) return b;
    if (b === emptySet) return a;
    return getOrCompute(this.#sums, keyOfPair(a, b), () =>
      this.#idOf(mergeSorted(this.items(a), this.items(b))),
    );
  }

  /** Takes the maximum of the counts. */
  union(a: Multiset, b: Multiset): Multiset {
    if (a === emptySet || a === b) return b;
    if (b === emptySet) return a;
    return getOrCompute(this.#unions, keyOfPair(a, b), () => {
      const onlyInB = without(this.items(b), this.items(a));
      return this.#idOf(mergeSorted(this.items(a), onlyInB));
    });
  }

  /**
   * Removes one copy of each item, unless its count is saturated. Returns null if an item is
   * missing.
   */
  without(set: Multiset, taken: readonly number[]): Multiset | null {
    if (taken.length === 0) return set;
    let left = this.items(set);
    for (const item of taken) {
      const at = left.indexOf(item);
      if (at < 0) return null;
      const isSaturated = left[at + saturatedCount - 1] === item;
      if (!isSaturated) left = left.toSpliced(at, 1);
    }
    return this.#idOf(left);
  }

  /** Saturates all counts. */
  repeated(set: Multiset): Multiset {
    return getOrCompute(this.#repeated, set, () => this.anyNumberOf(this.items(set)));
  }

  /** Returns the multiset with a saturated count for each item. */
  anyNumberOf(items: Iterable<number>): Multiset {
    const distinct = [...new Set(items)].sort(compareNumbers);
    return this.#idOf(distinct.flatMap((item) => new Array<number>(saturatedCount).fill(item)));
  }

  /** Interns the list, without the copies of an item beyond `saturatedCount`. */
  #idOf(ascending: readonly number[]): Multiset {
    const list = ascending.filter((item, at) => item !== ascending[at - saturatedCount]);
    return this.#lists.idOf(packNumbers(list), () => list);
  }
}

/** Returns the cache key of a commutative operation. */
function keyOfPair(a: Multiset, b: Multiset): number {
  return a < b ? a * setsMax + b : b * setsMax + a;
}

/** An upper bound on multiset ids, for packing one with a state id into a numeric key. */
export const setsMax: number = 2 ** 24;
