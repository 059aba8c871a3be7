/**
 * Symbolic values. Tuples, structs and the variants of enums are known at import time, and only
 * their leaves are terms. Each leaf becomes a column.
 */

import type { Origin } from '../importer.ts';
import { refuse, unsupported } from './messages.ts';
import {
  apply,
  binary,
  type Constant,
  component,
  connected,
  constant,
  constantOf,
  packed,
  type Term,
  variable,
} from './terms.ts';
import {
  ANY,
  BOOL,
  columnTypes,
  filled,
  halves,
  mapFields,
  numbered,
  shapeOf,
  type Type,
  tupleType,
  unify,
  widened,
} from './types.ts';

export interface Scalar {
  readonly kind: 'scalar';
  readonly term: Term;
  readonly type: Type;
}

export interface Product {
  readonly kind: 'product';
  readonly name: string;
  readonly variant: string;
  readonly fields: ReadonlyMap<string, Value>;
  /** For `None`, the type that `Some` would hold, if it is known. */
  readonly absent?: Type;
}

export interface Iterator {
  readonly kind: 'iterator';
  /** Extends the current path so that the result ranges over all items. */
  readonly next: () => Value;
  /** A list of addresses also has a length and indices. */
  readonly size?: Term;
  readonly nth?: (index: Term) => Value;
}

export type Value =
  | Scalar
  | Product
  /** A list whose length is known at import time. */
  | { readonly kind: 'sequence'; readonly items: readonly Value[] }
  | Iterator
  | { readonly kind: 'function'; readonly call: (args: readonly Place[]) => Value }
  /** `Default::default()`, before its type is known. */
  | { readonly kind: 'default' };

/** Holds a value. Names that are bound to a `borrowed` place, a `&mut`, write through to it. */
export interface Place {
  readonly get: () => Value;
  readonly set: (value: Value, at: Origin) => void;
  readonly borrowed: boolean;
}

export function placeFor(initial: Value): Place {
  let value = initial;
  const set = (next: Value): void => {
    value = next;
  };
  return { get: () => value, set, borrowed: false };
}

export function fieldPlace(owner: Place, name: string, at: Origin): Place {
  const whole = (): Product => {
    const value = owner.get();
    return value.kind === 'product'
      ? value
      : unsupported(at, `the field \`${name}\` of this value`);
  };
  return {
    get: () => whole().fields.get(name) ?? unsupported(at, `the unknown field \`${name}\``),
    set: (value, by) =>
      owner.set({ ...whole(), fields: new Map(whole().fields).set(name, value) }, by),
    borrowed: owner.borrowed,
  };
}

export function invoke(callee: Value | undefined, args: readonly Value[], at: Origin): Value {
  if (callee?.kind !== 'function') unsupported(at, 'a call of something that is not a function');
  return callee.call(args.map((arg) => placeFor(arg)));
}

export function scalar(term: Term, type: Type): Scalar {
  return { kind: 'scalar', term, type };
}

export function literal(value: Constant): Scalar {
  if (typeof value === 'string') return scalar(constant(value), { kind: 'string', among: [value] });
  if (typeof value === 'boolean') return scalar(constant(value), BOOL);
  return scalar(constant(value), { kind: 'int', natural: value >= 0 });
}

export function tuple(items: readonly Value[], name = '', variant = ''): Product {
  return { kind: 'product', name, variant, fields: numbered(items) };
}

export const UNIT: Value = tuple([]);
export const NONE: Product = tuple([], 'Option', 'None');

export function some(value: Value): Value {
  return tuple([value], 'Option', 'Some');
}

export function isOptional(value: Value): value is Product {
  return value.kind === 'product' && (value.name === 'Option' || value.name === 'Result');
}

/** Returns the content of `Some` or `Ok`. */
export function contentOf({ variant, fields }: Product): Value | undefined {
  return variant === 'Some' || variant === 'Ok' ? fields.get('0') : undefined;
}

/** Takes a pair apart. `what` names the value in the error. */
export function pairOf(value: Value, what: string, at: Origin): readonly [Value, Value] {
  if (value.kind === 'scalar') unify(value.type, tupleType([ANY, ANY]));
  const [first, second, third] = value.kind === 'product' ? value.fields.values() : [];
  if (first !== undefined && second !== undefined && third === undefined) return [first, second];
  refuse(at, what, 'it is not a pair', 'map it to a tuple of two values first');
}

export function leaves(value: Value, at: Origin): readonly Scalar[] {
  if (value.kind === 'scalar') return [value];
  if (value.kind === 'product') return [...value.fields.values()].flatMap((v) => leaves(v, at));
  if (value.kind === 'sequence') return [collection('list', value.items, at)];
  if (value.kind === 'default') {
    refuse(at, 'a default value', 'its type is not stated', 'name the type: `u64::default()`');
  }
  refuse(
    at,
    `a stored ${value.kind}`,
    'only plain data fits a column, and a collection is not rebuilt item by item',
    'stream the items with `flat_map`, and gather them with `fold_keyed`',
  );
}

const sizes = new WeakMap<Value | Term, number>();

/** Counts the parts of a value as they are printed: a shared part counts once for each use. */
export function printedSize(whole: Value | Term): number {
  let size = sizes.get(whole);
  if (size === undefined) {
    size = partsOf(whole).reduce((sum, part) => sum + printedSize(part), 1);
    sizes.set(whole, size);
  }
  return size;
}

function partsOf(whole: Value | Term): readonly (Value | Term)[] {
  if (whole.kind === 'scalar') return [whole.term];
  if (whole.kind === 'product') return [...whole.fields.values()];
  if (whole.kind === 'sequence') return whole.items;
  return whole.kind === 'apply' ? whole.args : [];
}

export function termsIn(value: Value, at: Origin): readonly Term[] {
  return leaves(value, at).map(({ term }) => term);
}

export function typeOf(value: Value, at: Origin): Type {
  if (value.kind !== 'product') return leaves(value, at)[0]?.type ?? ANY;
  const { kind, name, variant } = value;
  return { kind, name, variant, fields: mapFields(value.fields, (field) => typeOf(field, at)) };
}

/** Builds a value of an enum-free type. `leaf` gets the type and the field name of each column. */
function build(type: Type, leaf: (type: Type, name: string) => Term, name = ''): Value {
  if (type.kind !== 'product') return scalar(leaf(type, name), type);
  const fields = mapFields(type.fields, (field, key) => {
    const isPositional = /^\d/.test(key);
    if (!isPositional) return build(field, leaf, key);
    // The only field of a wrapper inherits the wrapper's name.
    return build(field, leaf, type.fields.size === 1 ? name : '');
  });
  return { ...type, fields };
}

/** Builds a value whose columns are the given terms. */
export function assemble(type: Type, terms: readonly Term[]): Value {
  let index = 0;
  return build(type, () => terms[index++] ?? constant(0));
}

export function fresh(type: Type): Value {
  return build(type, (leaf, name) => variable(name, leaf));
}

export function pack(value: Value, at: Origin): Term {
  return packed(termsIn(value, at));
}

export function unpack(term: Term, type: Type): Value {
  const columns = columnTypes(type);
  return assemble(type, columns.length > 1 ? columns.map((_, i) => component(term, i)) : [term]);
}

/** Returns a type that covers all of `types`, for the items of one collection. */
export function commonType(types: readonly Type[], at: Origin): Type {
  const what = 'a collection of values of different kinds';
  const why = 'its items must be of one variant, and its addresses of one role';
  const help = 'keep one collection for each kind';
  return types.reduce((a, b) => widened(a, b) ?? refuse(at, what, why, help), ANY);
}

/** Builds a collection. The items of a map are pairs. */
export function collection(
  kind: 'list' | 'set' | 'map',
  items: readonly Value[],
  at: Origin,
): Scalar {
  const itemTypes = items.map((item) => typeOf(item, at));
  const type = { kind, item: commonType(itemTypes, at) };
  const parts = kind === 'map' ? items.flatMap((item) => pairOf(item, 'this entry', at)) : items;
  const op = { list: '[]', set: '{}', map: '{:}' }[kind];
  if (kind === 'map' && items.length > 1) {
    // Rust keeps the last value of a key, and we would merge them.
    const keys = items.map((item) => constantOf(pack(pairOf(item, 'this entry', at)[0], at)));
    const mayRepeat = keys.includes(undefined) || new Set(keys).size < keys.length;
    if (mayRepeat) unsupported(at, 'a map whose keys may repeat');
  }
  return scalar(apply(op, ...parts.map((part) => pack(part, at))), type);
}

/** Wraps a value in `Max` or `Min`, or a pair in `DomPair`. */
export function lattice(kind: 'max' | 'min' | 'lex', content: Value, at: Origin): Scalar {
  const parts = kind === 'lex' ? pairOf(content, 'this `DomPair`', at) : [content];
  return scalar(packed(parts.map((part) => pack(part, at))), { kind, item: typeOf(content, at) });
}

/** The inverse of `lattice`. Other values are their own content. */
export function revealed(value: Value): Value {
  if (value.kind !== 'scalar') return value;
  const { term, type } = value;
  if (type.kind === 'max' || type.kind === 'min') return unpack(term, type.item);
  if (type.kind !== 'lex') return value;
  return tuple(halves(type.item).map((half, index) => unpack(component(term, index), half)));
}

/** Returns the condition that two values are equal. Addresses of different roles never are. */
export function equal(a: Value, b: Value, at: Origin): Term {
  const [left, right] = [typeOf(a, at), typeOf(b, at)];
  unify(left, right);
  if (shapeOf(left) !== shapeOf(right)) {
    // Both sides have one Rust type, so only variants and roles can differ.
    if (left.kind !== right.kind) unsupported(at, 'a comparison of values of different types');
    return constant(false);
  }
  const others = termsIn(b, at);
  const pairs = termsIn(a, at).map((term, index) => binary('==', term, others[index] ?? term));
  return connected('&&', pairs);
}

/** The largest integer of our language, which stands for `u64::MAX`. */
export const LARGEST: number = Number.MAX_SAFE_INTEGER;

/** Returns Rust's `Default` for a type. For a lattice that is its bottom. */
export function defaultOf(type: Type, at: Origin): Value {
  if (type.kind === 'int') return scalar(constant(0), type);
  if (type.kind === 'bool') return literal(false);
  if (type.kind === 'string') return literal('');
  if (type.kind === 'any' || type.kind === 'hole') return { kind: 'default' };
  if (type.kind === 'enum' && type.variants[0]?.name === 'Option') return NONE;
  if (type.kind === 'product' && type.variant === '' && !type.hasOwnDefault) {
    return { ...type, fields: mapFields(type.fields, (field) => defaultOf(field, at)) };
  }
  if (type.kind === 'list' || type.kind === 'set' || type.kind === 'map') {
    return scalar(collection(type.kind, [], at).term, type);
  }
  if (type.kind === 'min') {
    if (type.item.kind === 'bool') return scalar(constant(true), type);
    if (type.item.kind === 'int') return scalar(constant(LARGEST), type);
  }
  if (type.kind === 'max' || type.kind === 'lex') {
    const isSigned = type.item.kind === 'int' && !type.item.natural;
    return lattice(type.kind, isSigned ? literal(-LARGEST) : defaultOf(type.item, at), at);
  }
  unsupported(at, 'the default value of this type');
}

/** Applies a type annotation: fills holes, and completes `default()`, `into()` and `collect()`. */
export function conform(value: Value, declared: Type, at: Origin): Value {
  const type = filled(declared);
  if (value.kind === 'default') return defaultOf(type, at);
  if (value.kind === 'function') return value;
  if (value.kind === 'iterator') {
    // Collecting into a set or a map drops duplicates, which an iterator cannot.
    const dropsItems = (type.kind === 'set' || type.kind === 'map') && value.size === undefined;
    return dropsItems ? unsupported(at, `collecting an iterator into a ${type.kind}`) : value;
  }
  if (value.kind === 'scalar' && value.type.kind === 'hole') unify(value.type, type);
  const kind = value.kind === 'scalar' ? value.type.kind : value.kind;
  if ((type.kind === 'max' || type.kind === 'min') && kind !== type.kind) {
    return lattice(type.kind, value, at);
  }
  if (value.kind === 'sequence') {
    if (type.kind === 'set' || type.kind === 'map') return collection(type.kind, value.items, at);
    const item = type.kind === 'list' ? type.item : ANY;
    return { kind: 'sequence', items: value.items.map((each) => conform(each, item, at)) };
  }
  if (value.kind === 'scalar') return conformScalar(value, type, at);
  const variants = type.kind === 'enum' ? type.variants : [type];
  const products = variants.filter((each) => each.kind === 'product');
  const fields = products.find(({ variant }) => variant === value.variant)?.fields;
  const conformed = mapFields(value.fields, (v, name) => conform(v, fields?.get(name) ?? ANY, at));
  return { ...value, fields: conformed };
}

function conformScalar(value: Scalar, type: Type, at: Origin): Value {
  unify(value.type, type);
  if (value.type.kind === 'list' && (type.kind === 'set' || type.kind === 'map')) {
    unsupported(at, `the conversion of a list to a ${type.kind}`);
  }
  // A literal has no sign of its own, but `Max<i64>` and `Max<u64>` differ in their bottom.
  if (value.type.kind === 'int' && type.kind === 'int') return scalar(value.term, type);
  const isEmpty = 'item' in value.type && value.type.item.kind === 'any';
  return isEmpty && type.kind === value.type.kind ? scalar(value.term, type) : value;
}
