/** The values that one group of a `count` has seen, if several solutions can give the same value. */

import { equalValues, type Value } from '../../value.ts';
import { TupleMultiset } from './tuple-multiset.ts';

/** Up to this many values are searched in a list. Most groups hold the votes of a few members. */
const listedMax = 8;

/** A multiset of values of one type, which needs no hash table while it is small. */
export class Multiset {
  /** Each value is followed by its multiplicity. */
  readonly #listed: Value[] = [];
  #others: TupleMultiset | null = null;

  /**
   * Adds `sign` to the multiplicity of a value, and returns the change in the number of distinct
   * values. A deletion may precede its insertion within a tick.
   */
  change(sign: number, value: Value): number {
    const listed = this.#listed;
    for (let at = 0; at < listed.length; at += 2) {
      if (!equalValues(listed[at] as Value, value)) continue;
      const before = listed[at + 1] as number;
      listed[at + 1] = before + sign;
      return Number(before === 0) - Number(before + sign === 0);
    }
    if (listed.length < 2 * listedMax) {
      listed.push(value, sign);
      return 1;
    }
    this.#others ??= new TupleMultiset(null);
    return this.#others.change(sign, [value]);
  }
}
