/**
 * Run-time values: immutable plain data with a total order, a canonical text and a size in bytes.
 *
 * A logical id is a member's number, from 0. Its role follows from the column's type, which
 * `printValue` uses to write `participant:1`. Tuples, lists and elements of `lex` lattices are
 * arrays. Sets and maps are sorted, so equal values have equal keys. The empty map is the empty
 * set: `{}` is the bottom of both.
 */
import type { Type } from '../../language/ir/type.ts';

export interface SetValue {
  readonly kind: 'set';
  /** In canonical order, without duplicates. */
  readonly items: readonly Value[];
}

export interface MapValue {
  readonly kind: 'map';
  /** Sorted by key, with distinct keys. Never empty. */
  readonly entries: readonly (readonly [Value, Value])[];
}

export type Value = number | boolean | string | readonly Value[] | SetValue | MapValue;

/** The values of the columns of one fact, in column order. */
export type Fact = readonly Value[];

export const EMPTY_SET: SetValue = { kind: 'set', items: [] };

export function isTuple(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

/** The canonical order: booleans, numbers, strings, arrays (lexicographically), sets, then maps. */
export function compareValues(a: Value, b: Value): number {
  if (a === b) return 0;
  const rank = rankOf(a) - rankOf(b);
  if (rank !== 0) return rank;
  if (typeof a !== 'object' || typeof b !== 'object') return a < b ? -1 : 1;
  if (isTuple(a)) return isTuple(b) ? compareSequences(a, b) : 0;
  if (a.kind === 'set')
    return !isTuple(b) && b.kind === 'set' ? compareSequences(a.items, b.items) : 0;
  return !isTuple(b) && b.kind === 'map' ? compareSequences(a.entries, b.entries) : 0;
}

/** Compares facts lexicographically. */
export function compareFacts(a: Fact, b: Fact): number {
  return compareSequences(a, b);
}

export function equalValues(a: Value, b: Value): boolean {
  return a === b || (typeof a === 'object' && typeof b === 'object' && compareValues(a, b) === 0);
}

/**
 * Returns a text that two values share exactly if they are equal. Strings are length-prefixed, so
 * nothing is escaped.
 */
export function keyOfValue(value: Value): string {
  if (typeof value === 'number') return String(value);
  if (typeof value === 'string') return `"${value.length}:${value}`;
  if (typeof value === 'boolean') return value ? 't' : 'f';
  if (isTuple(value)) return `(${value.map(keyOfValue).join(',')})`;
  if (value.kind === 'set') return `{${value.items.map(keyOfValue).join(',')}}`;
  return `{${value.entries.map(([k, v]) => `${keyOfValue(k)}:${keyOfValue(v)}`).join(',')}}`;
}

/** Returns a text that two facts share exactly if they are equal. */
export function keyOfFact(fact: Fact): string {
  let key = '';
  for (let column = 0; column < fact.length; column++) {
    if (column > 0) key += ',';
    key += keyOfValue(fact[column] as Value);
  }
  return key;
}

export function makeSet(items: Iterable<Value>): SetValue {
  const sorted = distinctSorted(items);
  return sorted.length === 0 ? EMPTY_SET : { kind: 'set', items: sorted };
}

/** Builds a map. A later entry replaces an earlier one with the same key. */
export function makeMap(entries: Iterable<readonly [Value, Value]>): SetValue | MapValue {
  const byKey = new Map<string, readonly [Value, Value]>();
  for (const entry of entries) byKey.set(keyOfValue(entry[0]), entry);
  if (byKey.size === 0) return EMPTY_SET;
  const sorted = [...byKey.values()].sort((a, b) => compareValues(a[0], b[0]));
  return { kind: 'map', entries: sorted };
}

/** Returns the items in canonical order without duplicates, as `collect` does. */
export function distinctSorted(items: Iterable<Value>): readonly Value[] {
  const sorted = [...items].sort(compareValues);
  return sorted.filter((item, at) => at === 0 || !equalValues(item, sorted[at - 1] as Value));
}

/**
 * Returns a value's size in bytes as the cost model counts it: 8 for a number, 1 for a boolean, 4
 * plus the UTF-8 length for a string, and 4 plus the elements for a collection.
 */
function sizeOfValue(value: Value): number {
  if (typeof value === 'number') return 8;
  if (typeof value === 'boolean') return 1;
  if (typeof value === 'string') return 4 + Buffer.byteLength(value, 'utf8');
  if (isTuple(value)) return 4 + sizeOfFact(value);
  if (value.kind === 'set') return 4 + sizeOfFact(value.items);
  return 4 + value.entries.reduce((sum, [k, v]) => sum + sizeOfValue(k) + sizeOfValue(v), 0);
}

/** Returns the sum of the sizes of the columns, in bytes. */
export function sizeOfFact(fact: Fact): number {
  let size = 0;
  for (const value of fact) size += sizeOfValue(value);
  return size;
}

/** Each element is a comma and its JSON text, so that `concat` joins sequences as it does strings. */
export function pack(value: Value): string {
  return `,${JSON.stringify(value)}`;
}

/** Returns the elements of a packed sequence. */
export function unpack(packed: string): readonly Value[] {
  return JSON.parse(`[${packed.slice(1)}]`);
}

/** Prints a value in the program's syntax. With a type, ids are printed as `role:member`. */
export function printValue(value: Value, type?: Type): string {
  if (typeof value === 'string' && type?.kind === 'string' && type.packs !== undefined)
    return printValue(unpack(value), { kind: 'list', item: type.packs });
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'number')
    return type?.kind === 'id' ? `${type.role}:${value}` : String(value);
  if (typeof value === 'boolean') return String(value);
  if (isTuple(value)) {
    const texts = value.map((item, at) => printValue(item, itemType(type, at)));
    const variant = type?.kind === 'tuple' ? type.variants?.[Number(value[0])] : undefined;
    const columns = variant?.columns.map(({ item, isWrapped }) =>
      isWrapped ? texts[item]?.slice('['.length, -']'.length) : texts[item],
    );
    if (columns !== undefined) return `${variant?.name}(${columns.join(', ')})`;
    return type?.kind === 'list' ? `[${texts.join(', ')}]` : `(${texts.join(', ')})`;
  }
  const lattice = type?.kind === 'lattice' ? type.lattice : null;
  if (value.kind === 'set') {
    const of = lattice?.kind === 'set' ? lattice.of : undefined;
    return `{${value.items.map((item) => printValue(item, of)).join(', ')}}`;
  }
  const keyType = lattice?.kind === 'map' ? lattice.key : undefined;
  return `{${value.entries.map(([k, v]) => `${printValue(k, keyType)}: ${printValue(v)}`).join(', ')}}`;
}

/**
 * Compares lexicographically, with a proper prefix first. Map entries are pairs, so this covers
 * maps too.
 */
function compareSequences(a: readonly Value[], b: readonly Value[]): number {
  const shared = Math.min(a.length, b.length);
  for (let at = 0; at < shared; at++) {
    const order = compareValues(a[at] as Value, b[at] as Value);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

function rankOf(value: Value): number {
  if (typeof value === 'boolean') return 0;
  if (typeof value === 'number') return 1;
  if (typeof value === 'string') return 2;
  if (isTuple(value)) return 3;
  return value.kind === 'set' ? 4 : 5;
}

function itemType(type: Type | undefined, at: number): Type | undefined {
  if (type === undefined) return undefined;
  if (type.kind === 'list') return type.item;
  if (type.kind === 'tuple') return type.items[at];
  if (type.kind === 'lattice' && type.lattice.kind === 'lex' && at === 0)
    return type.lattice.version;
  return undefined;
}
