/**
 * Seeded pseudo-random numbers, using xoroshiro128+ from `pure-rand`. This is the only source of
 * randomness below the command line, so a run can be reproduced from its seed.
 */
import { uniformInt } from 'pure-rand/distribution/uniformInt';
import { xoroshiro128plusFromState } from 'pure-rand/generator/xoroshiro128plus';
import type { RandomGenerator } from 'pure-rand/types/RandomGenerator';
import { defined, invariant } from './assert.ts';

/** A mutable generator. Two generators in the same state produce the same sequence. */
export class Prng {
  readonly #generator: RandomGenerator;

  private constructor(generator: RandomGenerator) {
    this.#generator = generator;
  }

  /** Creates a generator from any safe integer. Adjacent seeds give unrelated sequences. */
  static fromSeed(seed: number): Prng {
    invariant(Number.isSafeInteger(seed), 'the seed is a safe integer');
    return Prng.#fromWords(seed | 0, Math.floor(seed / 2 ** 32) | 0);
  }

  /** Restores a generator from the result of `state()`. */
  static fromState(state: readonly number[]): Prng {
    invariant(state.length === 4, 'the state of a generator is four words');
    return new Prng(xoroshiro128plusFromState(state));
  }

  static #fromWords(low: number, high: number): Prng {
    const first = mix(low ^ mix(high ^ 0x243f6a88));
    const second = mix(first + 0x9e3779b9);
    const third = mix(second + 0x9e3779b9);
    // `| 1` avoids the all-zero state, which xoroshiro never leaves.
    return new Prng(xoroshiro128plusFromState([first, second, third, mix(third) | 1]));
  }

  /** Returns the current state as four 32-bit words. */
  state(): readonly number[] {
    return [...this.#generator.getState()];
  }

  /** Draws a uniform integer in `[0, bound)`. */
  below(bound: number): number {
    invariant(Number.isSafeInteger(bound) && bound > 0, 'a bound is a positive integer');
    return uniformInt(this.#generator, 0, bound - 1);
  }

  /** Draws a uniform integer in `[low, high]`. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  /**
   * Returns true with probability `p`, at a resolution of 2^-32. Draws once even if `p` is 0 or 1.
   */
  chance(p: number): boolean {
    return this.below(2 ** 32) < p * 2 ** 32;
  }

  pick<T>(items: readonly T[]): T {
    invariant(items.length > 0, 'nothing to pick from');
    const index = this.below(items.length);
    invariant(index in items, 'the index is below the length');
    return items[index] as T;
  }

  /** Returns a uniformly shuffled copy (Fisher-Yates shuffle). */
  shuffle<T>(items: readonly T[]): readonly T[] {
    const order = Array.from(items.keys());
    for (let last = order.length - 1; last > 0; last--) {
      const other = this.below(last + 1);
      const swapped = defined(order[last], 'last is an index');
      order[last] = defined(order[other], 'other is at most last');
      order[other] = swapped;
    }
    return order.map((index) => items[index] as T);
  }

  /** Derives an independent generator. Later draws from either one do not affect the other. */
  split(): Prng {
    return Prng.#fromWords(this.#generator.next(), this.#generator.next());
  }
}

/**
 * The 32-bit finalizer of MurmurHash3. Each input bit flips each output bit with probability about
 * 1/2.
 */
function mix(word: number): number {
  let mixed = word | 0;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
