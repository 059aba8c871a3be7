/** Returns the value of a key, which is computed and stored if the map has none. */
export function getOrCompute<K, V>(map: Map<K, V>, key: K, compute: () => V): V {
  const known = map.get(key);
  if (known !== undefined) return known;
  const result = compute();
  map.set(key, result);
  return result;
}

/** A bounded cache with string keys. It is cleared when it is full. */
export class BoundedCache<T> {
  readonly #known = new Map<string, T>();
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  of(key: string, make: () => T): T {
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const result = make();
    if (this.#known.size >= this.#sizeMax) this.#known.clear();
    this.#known.set(key, result);
    return result;
  }
}

/**
 * A bounded cache keyed by a local state and a batch of inputs. It is a trie over their ids,
 * because building a string key would cost more than the lookup saves. The cache is cleared when it
 * is full.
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
    const result = make();
    if (this.#size >= this.#sizeMax) {
      this.#byLocal.clear();
      this.#size = 0;
    }
    this.#size++;
    // Look the branch up again, because `make` may have cleared the cache.
    this.#branch(local, batch).value = result;
    return result;
  }

  #branch(local: number, batch: readonly number[]): Branch<T> {
    let node = this.#byLocal.get(local);
    if (node === undefined) {
      node = { value: undefined, more: undefined };
      this.#byLocal.set(local, node);
    }
    for (const input of batch) {
      node.more ??= new Map();
      let next: Branch<T> | undefined = node.more.get(input);
      if (next === undefined) {
        next = { value: undefined, more: undefined };
        node.more.set(input, next);
      }
      node = next;
    }
    return node;
  }
}

/** A trie node: the value for the inputs so far, and the children for longer batches. */
interface Branch<T> {
  value: T | undefined;
  more: Map<number, Branch<T>> | undefined;
}
