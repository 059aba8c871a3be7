/** The values that one group of a `count` has seen, if several solutions can give the same value. */

import type { Value } from '../../value.ts';
import { keyOfColumn, type TupleKey } from './tuple-heap.ts';

/** Up to this many values are searched in a list. Most groups hold the votes of a few members. */
const listedMax = 8;

/** Returns 1 if a multiplicity leaves 0, -1 if it reaches 0, and otherwise 0. */
function presenceChange(before: number, after: number): number {
  return Number(before === 0) - Number(after === 0);
}

/** A multiset of values of one type. */
export class Multiset {
  /** Each key is followed by its multiplicity. */
  readonly #listed: TupleKey[] = [];
  #others: Map<TupleKey, number> | null = null;

  /**
   * Adds `sign` to the multiplicity of a value, and returns the change in the number of distinct
   * values. A deletion may precede its insertion within a tick.
   */
  change(sign: number, value: Value): number {
    const key = keyOfColumn(value);
    const listed = this.#listed;
    for (let at = 0; at < listed.length; at += 2) {
      if (listed[at] !== key) continue;
      const before = listed[at + 1] as number;
      listed[at + 1] = before + sign;
      return presenceChange(before, before + sign);
    }
    if (listed.length < 2 * listedMax) {
      listed.push(key, sign);
      return 1;
    }
    this.#others ??= new Map();
    const before = this.#others.get(key) ?? 0;
    if (before + sign === 0) this.#others.delete(key);
    else this.#others.set(key, before + sign);
    return presenceChange(before, before + sign);
  }
}
