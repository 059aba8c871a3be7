/**
 * Interns lists of 32-bit integers in typed arrays. A search does tens of millions of lookups, and
 * building a string key for each is too slow.
 */

export class RowTable {
  #items: Int32Array = new Int32Array(256);
  /** The offset of each row in `#items`, followed by the end of the last row. */
  #starts: Int32Array = new Int32Array(64);
  /**
   * An open-addressing hash table, at most half full. A slot is a hash followed by the row id plus
   * one, so 0 marks a free slot. Slots start at even indexes, hence the masks of `length - 2`.
   */
  #slots: Int32Array = new Int32Array(128);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /**
   * Returns the id of a row, and stores a copy if the row is new. Ids count from 0 in order of
   * insertion.
   */
  idOf(row: ArrayLike<number>): number {
    const hash = hashOf(row);
    const slots = this.#slots;
    const mask = slots.length - 2;
    let slot = hash & mask;
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      const id = (slots[slot + 1] as number) - 1;
      if (slots[slot] === hash && this.#equals(id, row)) return id;
    }
    this.#append(row);
    slots[slot] = hash;
    slots[slot + 1] = this.#size;
    if (4 * this.#size > slots.length) this.#rehash();
    return this.#size - 1;
  }

  /** Returns a copy that the caller may modify. */
  at(id: number): number[] {
    const row: number[] = [];
    const end = this.#starts[id + 1] as number;
    for (let at = this.#starts[id] as number; at < end; at++) row.push(this.#items[at] as number);
    return row;
  }

  item(id: number, index: number): number {
    return this.#items[(this.#starts[id] as number) + index] as number;
  }

  #equals(id: number, row: ArrayLike<number>): boolean {
    const start = this.#starts[id] as number;
    if (this.#starts[id + 1] !== start + row.length) return false;
    for (let at = 0; at < row.length; at++) if (this.#items[start + at] !== row[at]) return false;
    return true;
  }

  #append(row: ArrayLike<number>): void {
    const start = this.#starts[this.#size] as number;
    this.#size++;
    this.#items = ensureCapacity(this.#items, start + row.length);
    this.#items.set(row, start);
    this.#starts = ensureCapacity(this.#starts, this.#size + 1);
    this.#starts[this.#size] = start + row.length;
  }

  #rehash(): void {
    const old = this.#slots;
    const slots = new Int32Array(2 * old.length);
    const mask = slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from] as number) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from] as number;
      slots[slot + 1] = old[from + 1] as number;
    }
    this.#slots = slots;
  }
}

/** Returns the array, or a longer copy if it has fewer than `length` elements. */
export function ensureCapacity(array: Int32Array, length: number): Int32Array {
  if (length <= array.length) return array;
  const longer = new Int32Array(Math.max(length, 2 * array.length));
  longer.set(array);
  return longer;
}

function hashOf(row: ArrayLike<number>): number {
  let hash = row.length;
  for (let at = 0; at < row.length; at++) {
    hash = Math.imul(hash ^ (row[at] as number), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}

/** Memoizes a function of two non-negative integers. */
export function memoizePair<T>(compute: (a: number, b: number) => T): (a: number, b: number) => T {
  const known: (Map<number, T> | undefined)[] = [];
  return (a, b) => {
    const found = known[b]?.get(a);
    if (found !== undefined) return found;
    const result = compute(a, b);
    known[b] ??= new Map();
    known[b].set(a, result);
    return result;
  };
}
