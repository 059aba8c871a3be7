/**
 * A FIFO queue. Taking a batch costs amortized time proportional to the batch, however long the
 * queue is.
 */
export class Queue<T> {
  #items: T[] = [];
  #head = 0;
  /** The number of items taken so far. */
  taken = 0;

  get size(): number {
    return this.#items.length - this.#head;
  }

  get first(): T | undefined {
    return this.#items[this.#head];
  }

  push(item: T): void {
    this.#items.push(item);
  }

  take(countMax: number): readonly T[] {
    const isAll = this.#head === 0 && this.#items.length <= countMax;
    const batch = isAll ? this.#items : this.#items.slice(this.#head, this.#head + countMax);
    this.#advance(batch.length);
    return batch;
  }

  /** Removes the first item of a queue that is not empty. */
  shift(): void {
    this.#advance(1);
  }

  #advance(count: number): void {
    this.taken += count;
    this.#head += count;
    if (this.#head * 2 < this.#items.length) return;
    this.#items = this.#items.slice(this.#head);
    this.#head = 0;
  }
}
