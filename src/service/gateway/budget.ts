/**
 * A limit on what the peers of a server may hold, such as connections or bytes.
 *
 * At the limit, the holder with the greatest product of amount and age is evicted. An honest peer
 * holds little, or only for a moment. Refusing the newest would let an attacker lock others out by
 * doing nothing, and evicting the oldest would let large uploads push out a small one.
 */
export class Budget {
  readonly #max: number;
  readonly #holds = new Map<object, Hold>();
  #total = 0;
  /** The sum of all charges so far, by which ages are measured. */
  #clock = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Adds to what `holder` has, which keeps its age. A single holder may exceed the limit. */
  charge(holder: object, amount: number, evict: () => void): void {
    const { amount: earlier, since } = this.#holds.get(holder) ?? { amount: 0, since: this.#clock };
    this.#holds.set(holder, { holder, amount: earlier + amount, since, evict });
    this.#total += amount;
    this.#clock += amount;
    const cost = (hold: Hold): number => hold.amount * (this.#clock - hold.since);
    while (this.#total > this.#max && this.#holds.size > 1) {
      const worst = [...this.#holds.values()].reduce((a, b) => (cost(b) > cost(a) ? b : a));
      this.release(worst.holder);
      worst.evict();
    }
  }

  release(holder: object): void {
    this.#total -= this.#holds.get(holder)?.amount ?? 0;
    this.#holds.delete(holder);
  }
}

interface Hold {
  readonly holder: object;
  readonly amount: number;
  readonly since: number;
  readonly evict: () => void;
}
