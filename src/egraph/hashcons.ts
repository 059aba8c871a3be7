/**
 * The hashcons: from symbol and canonical children to the one live node that has them. Open
 * addressing with linear probing. An entry holds a node number plus one and three words of key; up
 * to two children are the key itself, so that the usual lookup touches nothing but its entry, where
 * reading the node would cost three cache misses more.
 *
 * Entries aren't deleted when nodes change. The key of a node that is made canonical again names a class that leads
 * no more, so nobody asks for it; both vanish when the table is rebuilt.
 */
import { ints, noInts } from './ints.ts';
import type { NodeStore } from './node-store.ts';
import type { Restore } from './scope.ts';

/** The table is rebuilt above this share of used entries. */
const loadMax = 5 / 8;
const entrySize = 4;
const empty = 0;
/** No symbol: the entry of a removed node, which equals no key. */
const removed = -1;
/** Integers that there is room for at first. */
const firstTable = entrySize * 256;

/** The children of a node as two words, the second telling how many there are. */
export function firstWord(children: Int32Array, start: number, arity: number): number {
  if (arity === 0) return 0;
  return arity <= 2 ? (children[start] ?? 0) : hashSlots(children, start, arity);
}

export function secondWord(children: Int32Array, start: number, arity: number): number {
  return arity === 2 ? (children[start + 1] ?? 0) : -1 - arity;
}

export class Hashcons {
  readonly #store: NodeStore;
  #table: Int32Array = ints(firstTable);
  #used = 0;

  constructor(store: NodeStore) {
    this.#store = store;
  }

  /** Number of integers held, for accounts of memory. */
  get length(): number {
    return this.#table.length;
  }

  /** The live node with this key, or -1; for nodes of at most two children. */
  lookup(symbol: number, first: number, second: number): number {
    const table = this.#table;
    const mask = table.length - entrySize;
    for (
      let entry = hashWords(symbol, first, second) & mask;
      ;
      entry = (entry + entrySize) & mask
    ) {
      const stored = table[entry] ?? 0;
      if (stored === empty) return -1;
      if (table[entry + 2] !== first || table[entry + 3] !== second) continue;
      if (table[entry + 1] === symbol) return stored - 1;
    }
  }

  /** The live node with this symbol and any number of children, or -1. */
  lookupList(symbol: number, children: Int32Array, arity: number): number {
    const first = firstWord(children, 0, arity);
    const second = secondWord(children, 0, arity);
    if (arity <= 2) return this.lookup(symbol, first, second);
    const entry = this.#entryOf(symbol, first, second, children, 0, arity);
    return (this.#table[entry] ?? 0) - 1;
  }

  /** Enters a node that isn't there. */
  insert(node: number, symbol: number, first: number, second: number): void {
    if (this.#used >= (this.#table.length / entrySize) * loadMax) this.#rebuild(loadMax / 2);
    this.#used++;
    place(this.#table, node, symbol, first, second);
  }

  /**
   * Enters a node whose children changed. If a live twin is there it is returned, and the older of the
   * two has the entry from now on; else -1.
   */
  reinsert(node: number): number {
    const { children, starts } = this.#store;
    const symbol = this.#store.symbolOf(node);
    const start = starts[node] ?? 0;
    const arity = (starts[node + 1] ?? 0) - start;
    const first = firstWord(children, start, arity);
    const second = secondWord(children, start, arity);
    const entry = this.#entryOf(symbol, first, second, children, start, arity);
    const twin = (this.#table[entry] ?? 0) - 1;
    if (twin < 0) this.insert(node, symbol, first, second);
    else if (twin > node) this.#table[entry] = node + 1;
    // A list may hash as it did before, and be found by its own entry.
    return twin === node ? -1 : twin;
  }

  /** Drops a live node whose children are canonical. */
  remove(node: number): void {
    const { children, starts } = this.#store;
    const symbol = this.#store.symbolOf(node);
    const start = starts[node] ?? 0;
    const arity = (starts[node + 1] ?? 0) - start;
    const first = firstWord(children, start, arity);
    const second = secondWord(children, start, arity);
    this.#table[this.#entryOf(symbol, first, second, children, start, arity) + 1] = removed;
  }

  /** Forgets all entries until `expand`. */
  compact(): void {
    this.#table = noInts;
  }

  expand(): void {
    this.#table = ints(firstTable);
    this.#rebuild(loadMax * 0.8);
  }

  save(): Restore {
    const table = this.#table.slice();
    const used = this.#used;
    return () => {
      this.#table = table;
      this.#used = used;
    };
  }

  /** The entry of the key, or the empty one where the search for it ends. */
  #entryOf(
    symbol: number,
    first: number,
    second: number,
    children: Int32Array,
    start: number,
    arity: number,
  ): number {
    const table = this.#table;
    const mask = table.length - entrySize;
    for (
      let entry = hashWords(symbol, first, second) & mask;
      ;
      entry = (entry + entrySize) & mask
    ) {
      const stored = table[entry] ?? 0;
      if (stored === empty) return entry;
      if (table[entry + 2] !== first || table[entry + 3] !== second) continue;
      if (table[entry + 1] !== symbol) continue;
      if (arity <= 2 || this.#hasChildren(stored - 1, children, start, arity)) return entry;
    }
  }

  #hasChildren(node: number, children: Int32Array, start: number, arity: number): boolean {
    const store = this.#store;
    if (!store.isLive(node)) return false;
    const from = store.starts[node] ?? 0;
    for (let position = 0; position < arity; position++) {
      if (store.children[from + position] !== children[start + position]) return false;
    }
    return true;
  }

  /** Enters the live nodes into a new table, larger if they would fill a greater share of it. */
  #rebuild(share: number): void {
    const store = this.#store;
    const { children, starts } = store;
    let capacity = this.#table.length / entrySize;
    while (store.liveCount >= capacity * share) capacity *= 2;
    const table = ints(entrySize * capacity);
    let used = 0;
    for (let node = 0; node < store.nodeCount; node++) {
      if (!store.isLive(node)) continue;
      const start = starts[node] ?? 0;
      const arity = (starts[node + 1] ?? 0) - start;
      const first = firstWord(children, start, arity);
      place(table, node, store.symbolOf(node), first, secondWord(children, start, arity));
      used++;
    }
    this.#table = table;
    this.#used = used;
  }
}

function place(
  table: Int32Array,
  node: number,
  symbol: number,
  first: number,
  second: number,
): void {
  const mask = table.length - entrySize;
  let entry = hashWords(symbol, first, second) & mask;
  while (table[entry] !== empty) entry = (entry + entrySize) & mask;
  table[entry] = node + 1;
  table[entry + 1] = symbol;
  table[entry + 2] = first;
  table[entry + 3] = second;
}

/** Multiply and rotate, then a finalizer that mixes high bits into low; a multiple of the entry's size. */
function hashWords(symbol: number, first: number, second: number): number {
  let hash = Math.imul(symbol + 1, 0x9e3779b1);
  hash = Math.imul((hash << 5) ^ (hash >>> 27) ^ first, 0x85ebca6b);
  hash = Math.imul((hash << 5) ^ (hash >>> 27) ^ second, 0x85ebca6b);
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 13)) << 2;
}

function hashSlots(slots: Int32Array, start: number, arity: number): number {
  let hash = arity;
  for (let slot = start; slot < start + arity; slot++) {
    hash = Math.imul((hash << 5) ^ (hash >>> 27) ^ (slots[slot] ?? 0), 0x85ebca6b);
  }
  return hash ^ (hash >>> 15);
}
