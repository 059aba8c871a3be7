/**
 * The hashcons: a hash table from a symbol and canonical children to the unique live node that has
 * them. It uses open addressing with linear probing.
 *
 * An entry is four integers: the node id plus one, the symbol, and two words for the children. Up
 * to two children are stored inline, so the usual lookup reads only the entry. Reading the node
 * would cost three more cache misses.
 *
 * Repairing a node leaves its old entry in place. That key contains an id that is no longer a
 * leader, so no lookup can hit it. Rehashing drops such entries.
 */

import { ints } from '../typed-arrays.ts';
import type { NodeStore } from './node-store.ts';

/** The load factor at which the table is rehashed. */
const loadMax = 5 / 8;
const entrySize = 4;
const empty = 0;
/** The initial size of the table, in integers. */
const initialSize = entrySize * 256;

/** The first key word for a node's children: the first child, or a hash if there are over two. */
export function firstWord(children: Int32Array, start: number, arity: number): number {
  if (arity === 0) return 0;
  return arity <= 2 ? (children[start] ?? 0) : hashSlots(children, start, arity);
}

/** The second key word: the second child of a binary node, otherwise the encoded arity. */
export function secondWord(children: Int32Array, start: number, arity: number): number {
  return arity === 2 ? (children[start + 1] ?? 0) : -1 - arity;
}

export class Hashcons {
  readonly #store: NodeStore;
  #table: Int32Array = ints(initialSize);
  #used = 0;

  constructor(store: NodeStore) {
    this.#store = store;
  }

  /** Returns the live node with this symbol and the first `arity` children, or -1. */
  lookup(symbol: number, children: Int32Array, arity: number): number {
    const first = firstWord(children, 0, arity);
    const second = secondWord(children, 0, arity);
    const entry = this.#entryOf(symbol, first, second, children, 0, arity);
    return (this.#table[entry] ?? 0) - 1;
  }

  /** Inserts a node whose key is not in the table. */
  insert(node: number, symbol: number, first: number, second: number): void {
    if (this.#used >= (this.#table.length / entrySize) * loadMax) this.#rehash();
    this.#used++;
    writeEntry(this.#table, node, symbol, first, second);
  }

  /**
   * Inserts a node whose children have changed, and returns -1. If a congruent live node is in the
   * table, returns that node instead, and leaves the entry to the older of the two.
   */
  reinsert(node: number): number {
    const { children, starts } = this.#store;
    const symbol = this.#store.symbolOf(node);
    const start = starts[node] ?? 0;
    const arity = (starts[node + 1] ?? 0) - start;
    const first = firstWord(children, start, arity);
    const second = secondWord(children, start, arity);
    const entry = this.#entryOf(symbol, first, second, children, start, arity);
    const duplicate = (this.#table[entry] ?? 0) - 1;
    if (duplicate < 0) this.insert(node, symbol, first, second);
    else if (duplicate > node) this.#table[entry] = node + 1;
    // A list of children may keep its hash, in which case the node finds its own entry.
    return duplicate === node ? -1 : duplicate;
  }

  /** Returns the offset of the key's entry, or of the empty entry that ends its probe sequence. */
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
    const home = hashWords(symbol, first, second) & mask;
    for (let entry = home; ; entry = (entry + entrySize) & mask) {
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

  /** Rehashes the live nodes into a table whose load factor is below half of `loadMax`. */
  #rehash(): void {
    const store = this.#store;
    const { children, starts } = store;
    let capacity = this.#table.length / entrySize;
    while (store.liveCount >= (capacity * loadMax) / 2) capacity *= 2;
    const table = ints(entrySize * capacity);
    let used = 0;
    for (let node = 0; node < store.nodeCount; node++) {
      if (!store.isLive(node)) continue;
      const start = starts[node] ?? 0;
      const arity = (starts[node + 1] ?? 0) - start;
      const first = firstWord(children, start, arity);
      writeEntry(table, node, store.symbolOf(node), first, secondWord(children, start, arity));
      used++;
    }
    this.#table = table;
    this.#used = used;
  }
}

function writeEntry(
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

/**
 * A multiply-and-rotate hash with a finalizer that mixes high bits into low ones. The result is a
 * multiple of `entrySize`.
 */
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
