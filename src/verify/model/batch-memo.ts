/**
 * What was computed for a local state and a batch of inputs, found by their numbers: millions are asked for, and making a text
 * of each takes longer than the answer. All of it is forgotten when it is too much, and made again.
 */
export class BatchMemo<T> {
  readonly #byLocal = new Map<number, Branch<T>>();
  readonly #sizeMax: number;
  #size = 0;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  of(local: number, batch: readonly number[], make: () => T): T {
    const known = this.#branch(local, batch);
    if (known.value !== undefined) return known.value;
    const made = make();
    if (this.#size >= this.#sizeMax) {
      this.#byLocal.clear();
      this.#size = 0;
    }
    this.#size++;
    // What was asked for meanwhile may have cleared it all.
    this.#branch(local, batch).value = made;
    return made;
  }

  #branch(local: number, batch: readonly number[]): Branch<T> {
    let on = this.#byLocal.get(local);
    if (on === undefined) {
      on = { value: undefined, more: undefined };
      this.#byLocal.set(local, on);
    }
    for (const input of batch) {
      on.more ??= new Map();
      let next: Branch<T> | undefined = on.more.get(input);
      if (next === undefined) {
        next = { value: undefined, more: undefined };
        on.more.set(input, next);
      }
      on = next;
    }
    return on;
  }
}

/** The answer for the inputs so far, and for those that have more. */
interface Branch<T> {
  value: T | undefined;
  more: Map<number, Branch<T>> | undefined;
}
