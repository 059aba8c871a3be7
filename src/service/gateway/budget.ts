/**
 * A limit on what the peers of a server may hold, such as connections or bytes.
 *
 * At the limit, the oldest holder is evicted. Refusing the newest would let an attacker lock others
 * out by doing nothing, whereas an honest peer needs its share only for a moment.
 */
export class Budget {
  readonly #max: number;
  /** From the oldest holder to the newest. */
  readonly #holds = new Map<object, { amount: number; evict: () => void }>();
  #total = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Adds to what `holder` has, which keeps its age. A single holder may exceed the limit. */
  charge(holder: object, amount: number, evict: () => void): void {
    const earlier = this.#holds.get(holder)?.amount ?? 0;
    this.#holds.set(holder, { amount: earlier + amount, evict });
    this.#total += amount;
    if (this.#total <= this.#max) return;
    for (const [oldest, hold] of this.#holds) {
      if (this.#total <= this.#max || this.#holds.size === 1) return;
      this.release(oldest);
      hold.evict();
    }
  }

  release(holder: object): void {
    this.#total -= this.#holds.get(holder)?.amount ?? 0;
    this.#holds.delete(holder);
  }
}
