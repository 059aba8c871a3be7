/**
 * The tables of a generated module, and the text of each: a class for its records, hash chains for the whole fact and for
 * each key that some clause probes, and what begins and ends a tick for it.
 *
 * A record knows the last tick and this one at once, so that a change can be joined with what held before and with
 * what holds now: `o` it held in the last tick, `n` it holds in this one. It holds while something supports it: `q` it was
 * carried into this tick, `t` the tick in which an event derived it, `s` how many derivations it has from what
 * isn't an event. For the next tick `u` and `k` are what `t` and `s` are for this one. A record has only those that some text
 * of the module writes. `l` is the tick that touched it last: only touched records are looked at when the tick ends, and
 * those that nothing supports are freed. `d` is what disk-text.ts knows it by.
 */
import { invariant } from '../../../base/assert.ts';
import type { Type } from '../../../ir/type.ts';
import { equalText, isFlat } from '../expression-text.ts';
import { comment, identifier, type Lines, range } from '../text.ts';
import { listClass, listText, rawText } from './list-text.ts';
import { recordClass, recordText } from './record-text.ts';
import { type Hashes, hashesOf, type TableOptions } from './table-options.ts';
import { TailText } from './tail-text.ts';
import { turnText } from './turn-text.ts';

/** Derivations of a record: counted or in one tick, for this tick or the next one. */
export type Support = 's' | 't' | 'k' | 'u';

const tests: Readonly<Record<Support, string>> = {
  s: 'r.s > 0',
  t: 'r.t === T',
  k: 'r.k > 0',
  u: 'r.u === T',
};

/** Chains beside that of the whole fact; without columns, one list. */
export interface Index {
  /** From 1 on. */
  readonly at: number;
  readonly columns: readonly number[];
  /** Says that record `r` is in it; null where all are. */
  readonly has: string | null;
}

interface Field {
  readonly name: string;
  readonly type: Type | null;
  readonly value: string;
}

/** `head {` wants the body, `test` narrows. */
interface Loop {
  readonly head: string;
  readonly test: readonly string[];
}

/** Texts of the first record, and of the one after the loop's. */
interface Chain {
  readonly first: string;
  readonly next: string;
}

function loopOver(record: string, { first, next }: Chain): string {
  return `for (let ${record} = ${first}; ${record} !== null; ${record} = ${next})`;
}

export class Table {
  readonly id: string;
  readonly options: TableOptions;
  readonly arity: number;
  /** Where its bit is among the tables that a tick has touched (dirty-text.ts). */
  readonly word: number;
  readonly bit: number;
  readonly tail: TailText | null;
  readonly #indexes: Index[] = [];
  #flips: Lines = [];
  readonly #supports = new Set<Support>();
  readonly #counts = new Set<Support>();
  #isSought = false;
  #isReplaced = false;

  constructor(name: string, number: number, options: TableOptions) {
    this.id = identifier(name, number);
    this.options = options;
    this.arity = options.types.length;
    this.word = Math.floor(number / 30);
    this.bit = 1 << (number % 30);
    this.tail = options.tailBy === null ? null : new TailText(this, options.tailBy);
    if (options.isRecursive)
      for (const each of ['s', 't', 'k', 'u'] as const) this.#supports.add(each);
  }

  /** Text of what a record is supported by, so that it may be written. */
  support(record: string, by: Support): string {
    this.#supports.add(by);
    return `${record}.${by}`;
  }

  /** A statement that adds `sg` to what supports a fact, or its record where that is known. */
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
    return `count_${by}_${this.id}(${record ?? `have_${this.id}(${values.join(', ')})`}, sg);`;
  }

  /** Supports that are counted by functions of their own. Asked once all that calls them is written. */
  get counts(): readonly Support[] {
    return [...this.#counts];
  }

  /** Fields of its records that say what supports them. Asked once all that writes them is written. */
  get supports(): readonly string[] {
    return [...(this.isCarried ? ['q'] : []), ...this.#supports];
  }

  /**
   * Records that go are kept for those that come. Whoever follows what went reads them until the next tick begins, so they wait
   * in `FR_` until then; what else fills a table (timers, stable views, recursion) has its own order.
   */
  get isPooled(): boolean {
    return this.options.carry !== 'given' && !this.options.isRecursive;
  }

  /**
   * A tuple in a log is kept item by item, in the record, and made anew for who reads the column. As an array it would be two young
   * objects that an old one points to, which the collector has to find and copy.
   */
  isSpread(column: number): boolean {
    return this.options.isLog && isFlat(this.options.types[column] ?? null);
  }

  /** The fields of a record that keep the column, each with its part of `value`. */
  fields(column: number, value: string): readonly Field[] {
    const type = this.options.types[column] ?? null;
    if (!this.isSpread(column) || !isFlat(type)) return [{ name: `c${column}`, type, value }];
    return type.items.map((item, at) => ({
      name: `c${column}_${at}`,
      type: item,
      value: `${value}[${at}]`,
    }));
  }

  get isCarried(): boolean {
    return this.options.carry !== 'none' || this.options.isRecursive;
  }

  /** Says whether record `r` is supported by what it was carried with and one of these. */
  supported(by: readonly Support[], carried: string | null): string {
    const parts = [
      ...(carried === null ? [] : [carried]),
      ...by.filter((each) => this.#supports.has(each)).map((each) => tests[each]),
    ];
    return parts.length === 0 ? 'false' : `(${parts.join(' || ')})`;
  }

  /** The number of the index on these columns, ascending; made when it is first asked for. */
  #index(columns: readonly number[], has: string | null): number {
    invariant(!this.options.isRaw, 'nothing looks up what is only walked over');
    const key = columns.join();
    const found = this.#indexes.find((each) => each.columns.join() === key && each.has === has);
    return found?.at ?? this.#indexes.push({ at: this.#indexes.length + 1, columns, has });
  }

  /**
   * These columns begin with the same hash as the whole fact, a slot for instance. Their chains would be its chains, so they
   * have none of their own until it takes a better one.
   */
  sharesChains(columns: readonly number[]): boolean {
    const [quickest, ...better] = this.hashes(this.options.keyColumns);
    return !this.options.isEvent && better.length > 0 && this.hashes(columns)[0] === quickest;
  }

  /** The name of the function that finds the record of a fact. */
  get seek(): string {
    invariant(!this.options.isRaw, 'nothing looks up what is only walked over');
    this.#isSought = true;
    return `get_${this.id}`;
  }

  /** The name of the function that makes a record say another fact. */
  get replace(): string {
    this.#isReplaced = true;
    return `replace_${this.id}`;
  }

  /** Asked once all that may call `replace` is written. */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /** Nothing looks for a fact of it: a list is enough. Asked once all that reads it is written. */
  get isList(): boolean {
    return this.options.mayRepeat && !this.#isSought && this.#indexes.length === 0;
  }

  /** Text that runs in `end` when a record `r` flips to being carried or back; none but for what is on disk. */
  get flips(): Lines {
    return this.#flips;
  }

  keepOnDisk(flips: Lines): void {
    this.#flips = flips;
  }

  /** A loop over the facts whose columns have these values. */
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

  /** As `probe`, without the rows of the tail. */
  probeRecords(record: string, columns: readonly number[], values: readonly string[]): Loop {
    const head = loopOver(record, this.#chain(record, columns, values));
    return { head, test: this.#tests(record, columns, values) };
  }

  /** A loop over the records whose column is between `low` and `high`; over all of them unless `isNear`. */
  probeNear(record: string, column: number): { readonly head: string; readonly test: string } {
    const all = this.#chain(record, [], []);
    const near = this.#chain(record, [column], ['near']);
    const first = `isNear ? ${near.first} : ${all.first}`;
    const next = `isNear ? ${near.next} : ${all.next}`;
    return {
      head: `for (let near = isNear ? low : 0, last = isNear ? high : 0; near <= last; near++) ${loopOver(record, { first, next })}`,
      test: `(!isNear || ${this.column(record, column)} === near)`,
    };
  }

  /** The records that may have these values. */
  #chain(record: string, columns: readonly number[], values: readonly string[]): Chain {
    const { id } = this;
    const { keyColumns } = this.options;
    if (columns.length > 0 && columns.join() === keyColumns.join()) {
      // Facts are found by the hash of their key anyway.
      this.#isSought = true;
      return { first: `H_${id}[hash_${id}(${values.join(', ')}) & M_${id}]`, next: `${record}.x` };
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

  /** Who asks for flags alone, and always for the same, gets a partial index: of the records that have them. */
  #partial(columns: readonly number[], values: readonly string[]): string | null {
    const isFixed = values.every((value) => value === 'true' || value === 'false');
    return isFixed && !this.options.isEvent ? this.#tests('r', columns, values).join(' && ') : null;
  }

  #tests(record: string, columns: readonly number[], values: readonly string[]): readonly string[] {
    return columns.map((column, place) => this.equal(record, column, values[place] ?? ''));
  }

  /** Text of a column of a record. */
  column(record: string, column: number): string {
    const { isRaw } = this.options;
    return isRaw ? `${record}[${column}]` : `${record}.c${column}`;
  }

  /** Says that a record holds in this tick, or held in the last one; nothing of events, which do. */
  holds(record: string, mode: 'n' | 'o'): readonly string[] {
    return this.options.isEvent && mode === 'n' ? [] : [`${record}.${mode} === 1`];
  }

  /** A loop over the records that this tick touched; all of them, of events. */
  eachTouched(record: string): string {
    if (this.options.isRaw) return `for (const ${record} of L_${this.id})`;
    return `for (let ${record} = L_${this.id}; ${record} !== null; ${record} = ${record}.w)`;
  }

  /** A loop over the records that hold and didn't, or did and don't. */
  eachChange(record: string): string {
    return `for (let ${record} = E_${this.id}; ${record} !== null; ${record} = ${record}.v)`;
  }

  /** How many records and rows it has. */
  get size(): string {
    return this.tail === null ? `N_${this.id}` : `N_${this.id} + ${this.tail.name}.size`;
  }

  /** The chains of all its facts. */
  get heads(): string {
    return this.tail === null ? `H_${this.id}` : `(${this.tail.unpack()}, H_${this.id})`;
  }

  /** Says that there are any. */
  get isFilled(): string {
    const { groups } = this.options;
    return `${groups === null ? this.size : `CN_${groups.index}`} !== 0`;
  }

  /** Its facts are looked for one by one, and found by the hash of the whole. */
  get isSeekable(): boolean {
    return this.options.groups === null;
  }

  get isTouched(): string {
    return `L_${this.id} !== null`;
  }

  /** Says that this tick touched it. */
  get mark(): string {
    return `D${this.word} |= ${this.bit};`;
  }

  get settleText(): string {
    return `if (${this.isTouched}) settle_${this.id}();`;
  }

  get isChanged(): string {
    return `E_${this.id} !== null`;
  }

  /** Puts a record at the end of what was touched. */
  listTouched(record: string): string {
    const { id } = this;
    return `if (L_${id} === null) L_${id} = ${record}; else LT_${id}.w = ${record}; LT_${id} = ${record};`;
  }

  listChange(record: string): string {
    const { id } = this;
    return `if (E_${id} === null) E_${id} = ${record}; else ET_${id}.v = ${record}; ET_${id} = ${record};`;
  }

  /** Says that a column of the record is this value. */
  equal(record: string, column: number, value: string): string {
    return this.fields(column, value)
      .map((field) => equalText(field.type, `${record}.${field.name}`, field.value))
      .join(' && ');
  }

  /** How these columns are hashed, as parameters of their names. */
  hashes(columns: readonly number[]): Hashes {
    return hashesOf(
      columns.map((column) => this.options.types[column] ?? null),
      columns.map((column) => `c${column}`),
    );
  }

  /** The columns by whose hash facts are found, as arguments. */
  get keyParameters(): string {
    return this.options.keyColumns.map((column) => `c${column}`).join(', ');
  }

  /** The fact as arguments: `c0, c1`. */
  get parameters(): string {
    return range(this.arity)
      .map((column) => `c${column}`)
      .join(', ');
  }

  columnsOf(record: string): readonly string[] {
    return range(this.arity).map((column) => this.column(record, column));
  }

  /** Shared by all machines of the module: were each to have its own, the engine would know no record's shape. */
  classText(): Lines {
    if (this.options.isRaw) return [];
    return this.isList ? listClass(this) : recordClass(this);
  }

  text(): Lines {
    if (this.options.isRaw) return [...comment(this.options.title), ...rawText(this), ''];
    if (this.isList) return [...comment(this.options.title), ...listText(this), ''];
    return [
      ...comment(this.options.title),
      ...recordText(this),
      ...turnText(this),
      ...(this.tail?.text() ?? []),
      '',
    ];
  }

  get indexes(): readonly Index[] {
    return this.#indexes;
  }
}
