/** The queue of inputs that wait for a tick. */
import type { NodeInput } from '../../exec/node-state.ts';

/**
 * A FIFO queue. Taking a batch costs amortized time proportional to the batch, however long the
 * queue is.
 */
export class Inbox {
  #inputs: NodeInput[] = [];
  #taken = 0;

  get size(): number {
    return this.#inputs.length - this.#taken;
  }

  push(input: NodeInput): void {
    this.#inputs.push(input);
  }

  take(countMax: number): readonly NodeInput[] {
    if (this.#taken === 0 && this.#inputs.length <= countMax) {
      const all = this.#inputs;
      this.#inputs = [];
      return all;
    }
    const batch = this.#inputs.slice(this.#taken, this.#taken + countMax);
    this.#taken += batch.length;
    if (this.#taken * 2 >= this.#inputs.length) {
      this.#inputs = this.#inputs.slice(this.#taken);
      this.#taken = 0;
    }
    return batch;
  }
}
