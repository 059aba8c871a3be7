/**
 * The compile-time description of a generated table, and the code fragments that access it.
 *
 * Emitting an access registers what it needs, such as an index or a support field. The table itself
 * is therefore emitted last (emit-table.ts).
 *
 * A record holds one fact in the fields `c0, c1, ..` and covers two ticks, so that a delta can be
 * joined with the old or the new state. Its other fields are:
 * - `o`, `n`: 1 if the fact held in the previous tick (old), or holds in this one (new).
 * - `q`: 1 if the fact was carried into this tick.
 * - `t`, `u`: the last tick in which an event clause derived it with `:-` and with `:+`.
 * - `s`, `k`: its number of derivations from state by `:-` and by `:+`.
 * - `l`: the last tick that touched it. Only touched records are examined at the end of a tick, and
 *   those without support are freed.
 * - `h`, `x`: its hash and the next record in the chain. Index `i` uses `hi`, `xi` and `yi`.
 * - `w`, `v`: the next record in the touched list and in the changed list.
 * - `d`: its position among the pending disk writes (emit-disk.ts).
 *
 * A record has only the support fields that some code writes.
 */

import { invariant } from '../../../../base/assert.ts';
import { emitEquals, isFlat } from '../emit-expression.ts';
import { identifier, type Lines, range } from '../js-source.ts';
import { type Hashes, hashesOf } from './emit-hash.ts';
import type { Field, TableOptions } from './table-options.ts';
import { TailEmitter } from './tail-emitter.ts';

/** A record field that supports a fact (see the module comment). */
export type Support = 's' | 't' | 'k' | 'u';

const tests: Readonly<Record<Support, string>> = {
  s: 'r.s > 0',
  t: 'r.t === T',
  k: 'r.k > 0',
  u: 'r.u === T',
};

/**
 * A secondary hash index. An index without columns is a list of all records, in insertion order.
 */
export interface Index {
  /** The index's number, from 1. */
  readonly at: number;
  readonly columns: readonly number[];
  /** The condition on record `r` if the index is partial, else null. */
  readonly predicate: string | null;
}

/** A loop header, and the conditions that a visited record must still be tested for. */
interface Loop {
  readonly head: string;
  readonly test: readonly string[];
}

/** Expressions for the first record of a chain, and for the successor of the loop variable. */
interface Chain {
  readonly first: string;
  readonly next: string;
}

function loopOver(record: string, { first, next }: Chain): string {
  return `for (let ${record} = ${first}; ${record} !== null; ${record} = ${next})`;
}

/** One table of a generated module. Members of type string are JavaScript fragments. */
export class Table {
  readonly id: string;
  readonly options: TableOptions;
  readonly arity: number;
  /** The word and mask of the table's dirty bit (dirty-bits.ts). */
  readonly word: number;
  readonly bit: number;
  readonly tail: TailEmitter | null;
  readonly #indexes: Index[] = [];
  #flips: Lines = [];
  readonly #supports = new Set<Support>();
  readonly #counts = new Set<Support>();
  #isProbed = false;
  #isReplaced = false;

  /** `number` is unique among the tables with this `label`. */
  constructor(label: string, number: number, options: TableOptions) {
    this.id = identifier(label, number, options.title);
    this.options = options;
    this.arity = options.types.length;
    this.word = Math.floor(number / 30);
    this.bit = 1 << (number % 30);
    this.tail = options.tailBy === null ? null : new TailEmitter(this, options.tailBy);
    if (options.isRecursive)
      for (const each of ['s', 't', 'k', 'u'] as const) this.#supports.add(each);
  }

  /** Emits a support field of a record for writing, and registers the field. */
  support(record: string, by: Support): string {
    this.#supports.add(by);
    return `${record}.${by}`;
  }

  /**
   * Emits a statement that adds `sg` to a support count. It looks up the record if that is null.
   */
  count(by: Support, record: string | null, values: readonly string[]): string {
    if (this.options.isRecursive) {
      const put =
        record === null
          ? `put_${this.id}(${values.join(', ')})`
          : `touch_${this.id}(${record}); ${record}`;
      return `${this.support(put, by)} += sg;`;
    }
    this.#supports.add(by);
    this.#counts.add(by);
    return `count_${by}_${this.id}(${record ?? `intern_${this.id}(${values.join(', ')})`}, sg);`;
  }

  /** The supports that need a counting function. Valid once all writers are emitted. */
  get counts(): readonly Support[] {
    return [...this.#counts];
  }

  /** The support fields of a record. Valid once all writers are emitted. */
  get supports(): readonly string[] {
    return [...(this.isCarried ? ['q'] : []), ...this.#supports];
  }

  get isPooled(): boolean {
    return this.options.isPooled;
  }

  /**
   * Whether a tuple column is stored as one field per item and rebuilt when read. In a long-lived
   * table, an array would be two young objects referenced by an old one, which the garbage collector must
   * find and copy.
   */
  isFlattened(column: number): boolean {
    return this.options.isLongLived && isFlat(this.options.types[column] ?? null);
  }

  /** Returns the record fields that store the column, each with its part of `value`. */
  fields(column: number, value: string): readonly Field[] {
    const type = this.options.types[column] ?? null;
    if (!this.isFlattened(column) || !isFlat(type)) return [{ name: `c${column}`, type, value }];
    return type.items.map((item, at) => ({
      name: `c${column}_${at}`,
      type: item,
      value: `${value}[${at}]`,
    }));
  }

  get isCarried(): boolean {
    return this.options.carry !== 'none' || this.options.isRecursive;
  }

  /** Emits the condition that record `r` has one of these supports, or that `carried` holds. */
  supported(by: readonly Support[], carried: string | null): string {
    const parts = [
      ...(carried === null ? [] : [carried]),
      ...by.filter((each) => this.#supports.has(each)).map((each) => tests[each]),
    ];
    return parts.length === 0 ? 'false' : `(${parts.join(' || ')})`;
  }

  /** Returns the number of the index on these ascending columns, and creates it on first use. */
  #index(columns: readonly number[], predicate: string | null): number {
    invariant(!this.options.isRaw, 'a raw table is only scanned');
    const key = columns.join();
    const found = this.#indexes.find(
      (each) => each.columns.join() === key && each.predicate === predicate,
    );
    if (found !== undefined) return found.at;
    const at = this.#indexes.length + 1;
    this.#indexes.push({ at, columns, predicate });
    return at;
  }

  /**
   * Whether an index on these columns starts with the same hash as the primary key, such as a log
   * position. It then uses the primary chains until the table switches to a better hash.
   */
  sharesChains(columns: readonly number[]): boolean {
    const [quickest, ...better] = this.hashes(this.options.keyColumns);
    return !this.options.isEvent && better.length > 0 && this.hashes(columns)[0] === quickest;
  }

  /** The name of the function that returns the record of a fact, or null if there is none. */
  get seek(): string {
    invariant(!this.options.isRaw, 'a raw table is only scanned');
    this.#isProbed = true;
    return `get_${this.id}`;
  }

  /** The name of the function that overwrites a record with another fact. */
  get replace(): string {
    this.#isReplaced = true;
    return `replace_${this.id}`;
  }

  /** Whether any code calls `replace`. Valid once all writers are emitted. */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /**
   * Whether a list suffices, because no code probes the table. Valid once all readers are emitted.
   */
  get isList(): boolean {
    return this.options.mayRepeat && !this.#isProbed && this.#indexes.length === 0;
  }

  /**
   * Statements that `end` runs when record `r` starts or stops being carried. Empty unless the
   * table is durable.
   */
  get flips(): Lines {
    return this.#flips;
  }

  keepOnDisk(flips: Lines): void {
    this.#flips = flips;
  }

  /** Emits a loop over the records whose columns have these values. */
  probe(record: string, columns: readonly number[], values: readonly string[]): Loop {
    if (columns.length === 0 && this.options.isEvent) {
      return { head: this.eachTouched(record), test: [] };
    }
    const chain = this.#chain(record, columns, values);
    const first = this.tail?.first(chain.first, columns, values) ?? chain.first;
    return {
      head: loopOver(record, { ...chain, first }),
      test: this.#tests(record, columns, values),
    };
  }

  /**
   * Emits a loop header over at least the records with these values, where null is any value. It
   * uses the best index that exists already. The tail must be unpacked.
   */
  candidates(record: string, values: readonly (string | null)[]): string {
    const complete = this.#indexes.filter(
      ({ columns, predicate }) => predicate === null || this.sharesChains(columns),
    );
    const keys = complete.map(({ columns }) => columns);
    if (!this.isList) keys.unshift(this.options.keyColumns);
    const usable = keys.filter((key) => key.length > 0 && key.every((at) => values[at] != null));
    const [longest] = usable.sort((a, b) => b.length - a.length);
    if (longest !== undefined) {
      // Parentheses keep boolean constants from selecting a partial index.
      const keyValues = longest.map((at) => `(${values[at]})`);
      return this.probeRecords(record, longest, keyValues).head;
    }
    if (this.options.isEvent) return this.eachTouched(record);
    return `for (const ${record} of eachRecord(H_${this.id}))`;
  }

  /** Like `probe`, but ignores the rows of the tail. */
  probeRecords(record: string, columns: readonly number[], values: readonly string[]): Loop {
    const head = loopOver(record, this.#chain(record, columns, values));
    return { head, test: this.#tests(record, columns, values) };
  }

  /**
   * Like `probeRecords`. If `isNear` is true at run time, the loop visits only the records whose
   * `column` lies in `from..to`.
   */
  probeNear(
    record: string,
    column: number,
    columns: readonly number[],
    values: readonly string[],
  ): Loop {
    const all = this.#chain(record, columns, values);
    const at = columns.filter((each) => each < column).length;
    const near = this.#chain(
      record,
      columns.toSpliced(at, 0, column),
      values.toSpliced(at, 0, 'near'),
    );
    const first = `isNear ? ${near.first} : ${all.first}`;
    const next = `isNear ? ${near.next} : ${all.next}`;
    const eachValue =
      'for (let near = isNear ? from : 0, last = isNear ? to : 0; near <= last; near++)';
    const isInRange = `(!isNear || ${this.column(record, column)} === near)`;
    return {
      head: `${eachValue} ${loopOver(record, { first, next })}`,
      test: [isInRange, ...this.#tests(record, columns, values)],
    };
  }

  /** Returns the chain that contains all records with these values. */
  #chain(record: string, columns: readonly number[], values: readonly string[]): Chain {
    const { id } = this;
    const { keyColumns } = this.options;
    if (keyColumns.length > 0 && keyColumns.every((column) => columns.includes(column))) {
      // The primary chains are hashed by the key, so no index is needed.
      this.#isProbed = true;
      const key = keyColumns.map((column) => values[columns.indexOf(column)]);
      return { first: `H_${id}[hash_${id}(${key.join(', ')}) & M_${id}]`, next: `${record}.x` };
    }
    if (columns.length === 0) {
      const at = this.#index([], null);
      return { first: `H${at}_${id}`, next: `${record}.x${at}` };
    }
    const isShared = this.sharesChains(columns);
    const at = this.#index(columns, isShared ? `W_${id} !== 0` : this.#partial(columns, values));
    const bucket = `[hash_${id}_x${at}(${values.join(', ')}) & M_${id}]`;
    if (!isShared) return { first: `H${at}_${id}${bucket}`, next: `${record}.x${at}` };
    return {
      first: `(W_${id} === 0 ? H_${id} : H${at}_${id})${bucket}`,
      next: `(W_${id} === 0 ? ${record}.x : ${record}.x${at})`,
    };
  }

  /**
   * Returns the predicate of a partial index if the probe uses only boolean constants, else null.
   */
  #partial(columns: readonly number[], values: readonly string[]): string | null {
    const isFixed = values.every((value) => value === 'true' || value === 'false');
    return isFixed && !this.options.isEvent ? this.#tests('r', columns, values).join(' && ') : null;
  }

  #tests(record: string, columns: readonly number[], values: readonly string[]): readonly string[] {
    return columns.map((column, place) => this.equal(record, column, values[place] ?? ''));
  }

  /** Emits a column of a record. */
  column(record: string, column: number): string {
    const { isRaw } = this.options;
    return isRaw ? `${record}[${column}]` : `${record}.c${column}`;
  }

  /**
   * Emits the conditions that a record holds in the new or old state. An event always holds in the
   * new.
   */
  holds(record: string, mode: 'n' | 'o'): readonly string[] {
    return this.options.isEvent && mode === 'n' ? [] : [`${record}.${mode} === 1`];
  }

  /**
   * Emits a loop header over the records touched in this tick. For events, those are all records.
   */
  eachTouched(record: string): string {
    if (this.options.isRaw) return `for (const ${record} of L_${this.id})`;
    return `for (let ${record} = L_${this.id}; ${record} !== null; ${record} = ${record}.w)`;
  }

  /** Emits a loop header over the delta: the records inserted or deleted in this tick. */
  eachChange(record: string): string {
    return `for (let ${record} = E_${this.id}; ${record} !== null; ${record} = ${record}.v)`;
  }

  /** An expression for the number of records and tail rows. */
  get size(): string {
    return this.tail === null ? `N_${this.id}` : `N_${this.id} + ${this.tail.name}.size`;
  }

  /** An expression for the primary buckets, which first unpacks the tail. */
  get heads(): string {
    return this.tail === null ? `H_${this.id}` : `(${this.tail.unpack()}, H_${this.id})`;
  }

  /** The condition that the table is not empty. */
  get isNonEmpty(): string {
    const { virtualCount } = this.options;
    return `${virtualCount === null ? this.size : `CN_${virtualCount.index}`} !== 0`;
  }

  /** Whether the table has records, which a virtual count does not. */
  get isSeekable(): boolean {
    return this.options.virtualCount === null;
  }

  get isTouched(): string {
    return `L_${this.id} !== null`;
  }

  /** The statement that sets the table's dirty bit. */
  get mark(): string {
    return `D${this.word} |= ${this.bit};`;
  }

  get settleCall(): string {
    return `if (${this.isTouched}) settle_${this.id}();`;
  }

  get isChanged(): string {
    return `E_${this.id} !== null`;
  }

  /** Emits the append of a record to the touched list. */
  listTouched(record: string): string {
    const { id } = this;
    return `if (L_${id} === null) L_${id} = ${record}; else LT_${id}.w = ${record}; LT_${id} = ${record};`;
  }

  listChange(record: string): string {
    const { id } = this;
    return `if (E_${id} === null) E_${id} = ${record}; else ET_${id}.v = ${record}; ET_${id} = ${record};`;
  }

  /** Emits the condition that a column of the record equals the value. */
  equal(record: string, column: number, value: string): string {
    return this.fields(column, value)
      .map((field) => emitEquals(field.type, `${record}.${field.name}`, field.value))
      .join(' && ');
  }

  /** Returns the alternative hashes of these columns, over the parameters `c0, c1, ..`. */
  hashes(columns: readonly number[]): Hashes {
    return hashesOf(
      columns.map((column) => this.options.types[column] ?? null),
      columns.map((column) => `c${column}`),
      this.options.removedBy.map((column) => `c${column}`),
    );
  }

  /** The key columns as a parameter list. */
  get keyParameters(): string {
    return this.options.keyColumns.map((column) => `c${column}`).join(', ');
  }

  /** All columns as a parameter list: `c0, c1`. */
  get parameters(): string {
    return range(this.arity)
      .map((column) => `c${column}`)
      .join(', ');
  }

  columnsOf(record: string): readonly string[] {
    return range(this.arity).map((column) => this.column(record, column));
  }

  get indexes(): readonly Index[] {
    return this.#indexes;
  }
}
