/**
 * A set of facts with cheap copies, lazy hash indexes and a lazy canonical text.
 *
 * Copies share one append-only store, and each is a view of its first `size` facts. Adding to the
 * newest view appends in place. Adding to an older view or replacing a shared fact copies the
 * store. A relation with lattice columns keeps one fact per value of its other columns and merges
 * into it.
 */
import { compareStrings } from '../../base/order.ts';
import { equalValues, type Fact, keyOfFact, keyOfValue, type Value } from './value.ts';

/** How to merge facts that agree on all non-lattice columns. */
export interface Merging {
  readonly keyOf: (fact: Fact) => string;
  readonly merge: (a: Fact, b: Fact) => Fact;
}

/** Below this many facts, a scan is faster than building and probing an index. */
const indexedFrom = 9;

interface Index {
  readonly columns: readonly number[];
  /** By key: ascending positions in the store. */
  readonly buckets: Map<string, number[]>;
  /** The number of facts of the store that have been indexed. */
  indexed: number;
}

interface Store {
  readonly facts: Fact[];
  /** By position: the key of the non-lattice columns. */
  readonly keys: string[];
  readonly positions: Map<string, number>;
  indexes: Index[];
}

export class FactSet {
  #store: Store;
  #size: number;
  /** Whether no other view shares the store, so that it may be changed in place. */
  #isOwner: boolean;
  readonly #merging: Merging | null;
  #text: string | null = null;

  private constructor(store: Store, size: number, merging: Merging | null) {
    this.#store = store;
    this.#size = size;
    this.#isOwner = size === 0;
    this.#merging = merging;
  }

  static make(merging: Merging | null = null): FactSet {
    return new FactSet(emptyStore(), 0, merging);
  }

  static of(facts: Iterable<Fact>, merging: Merging | null = null): FactSet {
    const set = FactSet.make(merging);
    for (const fact of facts) set.add(fact);
    return set;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns an independent set with the same facts, in constant time. */
  copy(): FactSet {
    if (this.#size === 0) return FactSet.make(this.#merging);
    this.#isOwner = false;
    return new FactSet(this.#store, this.#size, this.#merging);
  }

  /** Adds or merges a fact. Returns the stored fact, or null if the set did not change. */
  add(fact: Fact): Fact | null {
    if (this.#merging !== null) return this.#mergeIn(fact, this.#merging);
    const key = keyOfFact(fact);
    if (this.#positionOf(key) !== -1) return null;
    this.#append(key, fact);
    return fact;
  }

  /** Whether the set contains exactly this fact, including its lattice values. */
  has(fact: Fact): boolean {
    if (this.#size === 0) return false;
    if (this.#merging === null) return this.#positionOf(keyOfFact(fact)) !== -1;
    const position = this.#positionOf(this.#merging.keyOf(fact));
    return position !== -1 && sameFact(this.#store.facts[position] as Fact, fact);
  }

  /** Returns the facts in insertion order. */
  values(): readonly Fact[] {
    const { facts } = this.#store;
    return this.#size === facts.length ? facts : facts.slice(0, this.#size);
  }

  /**
   * Returns a superset of the facts with `values` in the ascending `columns`. A small set returns
   * all of its facts, so callers must check the columns.
   */
  probe(columns: readonly number[], values: readonly Value[]): readonly Fact[] {
    if (this.#size < indexedFrom) return this.values();
    const bucket = this.#indexOn(columns).buckets.get(keyOfFact(values));
    const found: Fact[] = [];
    for (const position of bucket ?? []) {
      if (position >= this.#size) break;
      found.push(this.#store.facts[position] as Fact);
    }
    return found;
  }

  /**
   * Returns a canonical text: two sets of one relation have the same text exactly if they are
   * equal.
   */
  text(): string {
    this.#text ??= this.#makeText();
    return this.#text;
  }

  #makeText(): string {
    if (this.#size === 0) return '';
    const { keys } = this.#store;
    const texts = this.#merging === null ? keys.slice(0, this.#size) : this.values().map(keyOfFact);
    // The nullary fact has the empty key, and must differ from the empty set.
    return texts.sort(compareStrings).join(';') || '()';
  }

  #positionOf(key: string): number {
    const position = this.#store.positions.get(key);
    return position === undefined || position >= this.#size ? -1 : position;
  }

  #append(key: string, fact: Fact): void {
    if (this.#size !== this.#store.facts.length) this.#fork();
    put(this.#store, key, fact);
    this.#size += 1;
    this.#text = null;
  }

  #mergeIn(fact: Fact, merging: Merging): Fact | null {
    const key = merging.keyOf(fact);
    const position = this.#positionOf(key);
    if (position === -1) {
      this.#append(key, fact);
      return fact;
    }
    const existing = this.#store.facts[position] as Fact;
    const merged = merging.merge(existing, fact);
    if (sameFact(existing, merged)) return null;
    if (!this.#isOwner) this.#fork();
    this.#store.facts[position] = merged;
    this.#store.indexes = [];
    this.#text = null;
    return merged;
  }

  /** Copies this view's facts into a private store. */
  #fork(): void {
    const { facts, keys } = this.#store;
    const fork = emptyStore();
    for (let position = 0; position < this.#size; position++) {
      put(fork, keys[position] as string, facts[position] as Fact);
    }
    this.#store = fork;
    this.#isOwner = true;
  }

  #indexOn(columns: readonly number[]): Index {
    const { facts, indexes } = this.#store;
    let index = indexes.find((each) => sameColumns(each.columns, columns));
    if (index === undefined) {
      index = { columns, buckets: new Map(), indexed: 0 };
      indexes.push(index);
    }
    for (; index.indexed < facts.length; index.indexed++) {
      const key = keyOfColumns(facts[index.indexed] as Fact, columns);
      const bucket = index.buckets.get(key);
      if (bucket === undefined) index.buckets.set(key, [index.indexed]);
      else bucket.push(index.indexed);
    }
    return index;
  }
}

/** The shared empty set. Never add to it; its `copy` has a store of its own. */
export const EMPTY: FactSet = FactSet.make();

function emptyStore(): Store {
  return { facts: [], keys: [], positions: new Map(), indexes: [] };
}

function put(store: Store, key: string, fact: Fact): void {
  store.positions.set(key, store.facts.length);
  store.facts.push(fact);
  store.keys.push(key);
}

function keyOfColumns(fact: Fact, columns: readonly number[]): string {
  let key = '';
  for (const [at, column] of columns.entries()) {
    if (at > 0) key += ',';
    key += keyOfValue(fact[column] as Value);
  }
  return key;
}

function sameFact(a: Fact, b: Fact): boolean {
  return a === b || a.every((value, at) => equalValues(value, b[at] as Value));
}

function sameColumns(a: readonly number[], b: readonly number[]): boolean {
  return a === b || (a.length === b.length && a.every((column, at) => column === b[at]));
}
