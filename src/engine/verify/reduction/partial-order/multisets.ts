/**
 * Interned multisets of message ids, with saturating counts. They bound how often each message may
 * arrive.
 */
import { compareNumbers } from '../../../../base/order.ts';
import { Interner, packNumbers } from '../../model/packed-numbers.ts';
import { mergeSorted } from '../../model/sorted-lists.ts';

/** The id of a multiset. */
export type Multiset = number;

export const emptySet: Multiset = 0;

/** Counts saturate at this value, which stands for any number of copies. */
export const saturatedCount = 3;

export class Multisets {
  readonly #lists = new Interner<readonly number[]>();
  readonly #sums = new Map<number, Multiset>();
  readonly #joined = new Map<number, Multiset>();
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
    return memoized(this.#sums, a, b, () => this.#idOf(mergeSorted(this.items(a), this.items(b))));
  }

  /** Takes the maximum of the counts. */
  union(a: Multiset, b: Multiset): Multiset {
    if (a === emptySet || a === b) return b;
    if (b === emptySet) return a;
    return memoized(this.#joined, a, b, () => {
      const more = this.items(b).slice();
      for (const item of this.items(a)) {
        const at = more.indexOf(item);
        if (at >= 0) more.splice(at, 1);
      }
      return this.#idOf(mergeSorted(this.items(a), more));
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
      if (left[at + saturatedCount - 1] !== item) left = left.toSpliced(at, 1);
    }
    return this.#idOf(left);
  }

  /** Saturates all counts. */
  repeated(set: Multiset): Multiset {
    const known = this.#repeated.get(set);
    if (known !== undefined) return known;
    const result = this.anyNumberOf(this.items(set));
    this.#repeated.set(set, result);
    return result;
  }

  /** Returns the multiset with a saturated count for each item. */
  anyNumberOf(items: Iterable<number>): Multiset {
    const distinct = [...new Set(items)].sort(compareNumbers);
    return this.#idOf(distinct.flatMap((item) => new Array<number>(saturatedCount).fill(item)));
  }

  #idOf(ascending: readonly number[]): Multiset {
    const list = ascending.filter((item, at) => item !== ascending[at - saturatedCount]);
    return this.#lists.idOf(packNumbers(list), () => list);
  }
}

function memoized(
  memo: Map<number, Multiset>,
  a: Multiset,
  b: Multiset,
  make: () => Multiset,
): Multiset {
  const key = a < b ? a * setsMax + b : b * setsMax + a;
  const known = memo.get(key);
  if (known !== undefined) return known;
  const result = make();
  memo.set(key, result);
  return result;
}

/** An upper bound on multiset ids, for packing one with a state id into a numeric key. */
export const setsMax: number = 2 ** 24;
