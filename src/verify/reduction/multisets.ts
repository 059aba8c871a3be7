/**
 * How often messages may come, at most: multisets of their numbers, each kept once. A message that is there `often` times may
 * come any number of times.
 */
import { compareNumbers } from '../../base/order.ts';
import { Interner, packNumbers } from '../model/packed-numbers.ts';
import { mergeSorted } from '../model/sorted-lists.ts';

/** Number of a multiset. */
export type Multiset = number;

export const emptySet: Multiset = 0;

/** As many copies stand for any number of them. */
export const often = 3;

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

  /** Ascending, each as often as it is there. */
  items(set: Multiset): readonly number[] {
    return this.#lists.at(set);
  }

  distinct(set: Multiset): readonly number[] {
    return this.items(set).filter((item, at, list) => item !== list[at - 1]);
  }

  /** All of both. */
  sum(a: Multiset, b: Multiset): Multiset {
    if (a === emptySet) return b;
    if (b === emptySet) return a;
    return memoized(this.#sums, a, b, () => this.#idOf(mergeSorted(this.items(a), this.items(b))));
  }

  /** What is enough for either of them. */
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

  /** What is left when these are taken; null when they aren't all there. */
  without(set: Multiset, taken: readonly number[]): Multiset | null {
    if (taken.length === 0) return set;
    let left = this.items(set);
    for (const item of taken) {
      const at = left.indexOf(item);
      if (at < 0) return null;
      if (left[at + often - 1] !== item) left = left.toSpliced(at, 1);
    }
    return this.#idOf(left);
  }

  /** Any number of all that is there. */
  repeated(set: Multiset): Multiset {
    const known = this.#repeated.get(set);
    if (known !== undefined) return known;
    const made = this.anyNumberOf(this.items(set));
    this.#repeated.set(set, made);
    return made;
  }

  /** Each any number of times. */
  anyNumberOf(items: Iterable<number>): Multiset {
    const distinct = [...new Set(items)].sort(compareNumbers);
    return this.#idOf(distinct.flatMap((item) => new Array<number>(often).fill(item)));
  }

  #idOf(ascending: readonly number[]): Multiset {
    const list = ascending.filter((item, at) => item !== ascending[at - often]);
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
  const made = make();
  memo.set(key, made);
  return made;
}

/** More than there are multisets of one search: with a number of a state, one fits into the key of a map. */
export const setsMax: number = 2 ** 24;
