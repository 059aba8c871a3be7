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
    const hold = this.#holds.get(holder) ?? { holder, amount: 0, since: 0, evict };
    if (hold.amount === 0) hold.since = this.#clock;
    hold.amount += amount;
    hold.evict = evict;
    this.#holds.set(holder, hold);
    this.#total += amount;
    this.#clock += amount;
    if (this.#total > this.#max) this.#evictExcess();
  }

  release(holder: object): void {
    this.clear(holder);
    this.#holds.delete(holder);
  }

  /**
   * Like `release`, for a holder that will be charged again. A map that loses and gains an entry
   * for each request leaves much garbage in the old generation.
   */
  clear(holder: object): void {
    const hold = this.#holds.get(holder);
    if (hold === undefined) return;
    this.#total -= hold.amount;
    hold.amount = 0;
  }

  #evictExcess(): void {
    const cost = (hold: Hold): number => hold.amount * (this.#clock - hold.since);
    while (this.#total > this.#max) {
      const holds = [...this.#holds.values()].filter(({ amount }) => amount > 0);
      if (holds.length === 1) return;
      const worst = holds.reduce((a, b) => (cost(b) > cost(a) ? b : a));
      this.release(worst.holder);
      worst.evict();
    }
  }
}

interface Hold {
  readonly holder: object;
  amount: number;
  since: number;
  evict: () => void;
}
