/**
 * Requests and replies as applications see them: JSON data without the client and request ids.
 *
 * | Type | JSON |
 * |---|---|
 * | int, id | a number |
 * | enum | the name of the variant |
 * | record, the columns of a message | an object |
 * | tuple, list, set | an array |
 * | map | an array of `[key, value]` |
 * | opaque | a boolean, an integer, a string, an array, `{"set": [..]}` or `{"map": [..]}` |
 */

import { isJsonObject } from '../../base/json-document.ts';
import { isWellFormed } from '../../base/unicode.ts';
import { opaqueDepthMax } from '../../engine/exec/message-limits.ts';
import { type Fact, isTuple, makeMap, makeSet, type Value } from '../../engine/exec/value.ts';
import { ClientError } from './errors.ts';
import {
  echoesOf,
  type Field,
  type Path,
  type RequestChannel,
  type Service,
  type ValueType,
} from './service.ts';

/** A type, in which the parts of tuples and records may be hidden from the application. */
export type Shape =
  | Exclude<ValueType, { readonly kind: 'tuple' | 'record' }>
  | { readonly kind: 'tuple'; readonly items: readonly Shape[] }
  | RecordShape
  | { readonly kind: 'hidden'; readonly type: ValueType };

export interface RecordShape {
  readonly kind: 'record';
  readonly fields: readonly { readonly name: string; readonly type: Shape }[];
}

/** A value of a type that the program declares as `type Name`. */
export type Opaque =
  | boolean
  | number
  | string
  | readonly Opaque[]
  | { readonly set: readonly Opaque[] }
  | { readonly map: readonly (readonly [Opaque, Opaque])[] };

/** The field that names the reply's channel, if a request can be completed on several. */
export const REPLY_FIELD = '$reply';

export function inputShape({ columns, client, id, caller = [] }: RequestChannel): RecordShape {
  return recordShape(columns, [client ?? [], id ?? [], caller]);
}

/** Returns the shape of each reply channel that completes a request. */
export function outputShapes(
  service: Service,
  request: RequestChannel,
): ReadonlyMap<string, RecordShape> {
  const shapes = new Map<string, RecordShape>();
  for (const { name, columns } of service.replies) {
    const completion = request.until.find(({ channel }) => channel === name);
    if (completion === undefined) continue;
    const hidden = echoesOf(completion, [request.client, request.id]);
    shapes.set(name, recordShape(columns, hidden));
  }
  return shapes;
}

export function isVisible({ kind }: Shape): boolean {
  return kind !== 'hidden';
}

/** Returns valid data whose scalars follow from the natural number `n`, and whose strings are `text`. */
export function exampleOf(shape: Shape, n: number, text: string): unknown {
  switch (shape.kind) {
    case 'int':
      return n;
    case 'id':
      return n % shape.count;
    case 'bool':
      return n % 2 === 1;
    case 'enum':
      return shape.variants[n % shape.variants.length];
    case 'record':
      return Object.fromEntries(
        shape.fields.flatMap(({ name, type }) =>
          isVisible(type) ? [[name, exampleOf(type, n, text)]] : [],
        ),
      );
    case 'tuple':
      return shape.items.filter(isVisible).map((item) => exampleOf(item, n, text));
    case 'string':
    case 'opaque':
      return text;
    default:
      return [];
  }
}

function recordShape(fields: readonly Field[], hidden: readonly Path[]): RecordShape {
  const shapes = fields.map(({ name, type }, at) => ({ name, type: partShape(type, at, hidden) }));
  return { kind: 'record', fields: shapes };
}

/** Returns the shape of part `at` of a whole. A part with nothing to show is hidden altogether. */
function partShape(type: ValueType, at: number, hiddenInWhole: readonly Path[]): Shape {
  const hidden = hiddenInWhole.filter(([first]) => first === at).map((path) => path.slice(1));
  if (hidden.length === 0) return type;
  if (type.kind === 'record') {
    const shape = recordShape(type.fields, hidden);
    if (shape.fields.some((field) => isVisible(field.type))) return shape;
  } else if (type.kind === 'tuple') {
    const items = type.items.map((item, index) => partShape(item, index, hidden));
    if (items.some(isVisible)) return { kind: 'tuple', items };
  }
  return { kind: 'hidden', type };
}

/** Checks the input of a request and converts it. Hidden places get 0. Throws `ClientError`. */
export function factOf({ fields }: RecordShape, data: unknown, place: string): Value[] {
  if (!isJsonObject(data)) throw mismatch(place, 'an object', data);
  for (const name of Object.keys(data)) {
    if (fields.some((field) => field.name === name && isVisible(field.type))) continue;
    const names = fields.filter(({ type }) => isVisible(type)).map((field) => field.name);
    const known = names.length === 0 ? 'it takes none' : `its fields are ${names.join(', ')}`;
    throw new ClientError('invalid-value', `${place} has no field ${quoted(name)}; ${known}`);
  }
  return fields.map(({ name, type }) =>
    toValue(type, Object.hasOwn(data, name) ? data[name] : undefined, `${place}.${name}`),
  );
}

function toValue(shape: Shape, data: unknown, place: string): Value {
  switch (shape.kind) {
    case 'hidden':
      return placeholder(shape.type);
    case 'int':
      // Adding 0 turns -0 into 0.
      if (Number.isSafeInteger(data)) return (data as number) + 0;
      throw mismatch(place, 'an integer of magnitude below 2^53', data);
    case 'id':
      if (typeof data === 'number' && data >>> 0 === data && data < shape.count) return data + 0;
      throw mismatch(place, `a member of ${shape.role}, from 0 to ${shape.count - 1}`, data);
    case 'bool':
      if (typeof data === 'boolean') return data;
      throw mismatch(place, 'true or false', data);
    case 'string':
      if (typeof data !== 'string') throw mismatch(place, 'a string', data);
      if (isWellFormed(data)) return data;
      throw mismatch(place, 'a string without lone surrogates', data);
    case 'enum':
      if (shape.variants.includes(data as string)) return shape.variants.indexOf(data as string);
      throw mismatch(place, `one of ${shape.variants.map(quoted).join(', ')}`, data);
    case 'opaque':
      return opaqueOf(data, place, 0);
    case 'record':
      return padded(factOf(shape, data, place), 0);
    case 'tuple': {
      const items = arrayOf(data, place, shape.items.filter(isVisible).length);
      // Only the visible items have a position in the data.
      let at = -1;
      return shape.items.map((item) => {
        if (isVisible(item)) at += 1;
        return toValue(item, items[at], `${place}[${at}]`);
      });
    }
    case 'list':
    case 'set': {
      const items = itemsOf(data, place, converterOf(shape.item));
      return shape.kind === 'set' ? makeSet(items) : items;
    }
    case 'map':
      return mapOf(data, place, converterOf(shape.key), converterOf(shape.value));
  }
}

function opaqueOf(data: unknown, place: string, depth: number): Value {
  if (depth > opaqueDepthMax) {
    throw new ClientError('invalid-value', `${place} is nested more than ${opaqueDepthMax} deep`);
  }
  const inner = (item: unknown, at: string): Value => opaqueOf(item, at, depth + 1);
  if (typeof data === 'boolean') return data;
  if (typeof data === 'number') return toValue({ kind: 'int' }, data, place);
  if (typeof data === 'string') return toValue({ kind: 'string' }, data, place);
  if (Array.isArray(data)) return itemsOf(data, place, inner);
  if (isJsonObject(data) && Object.keys(data).length === 1) {
    const { set, map } = data;
    if (set !== undefined) return makeSet(itemsOf(set, `${place}.set`, inner));
    if (map !== undefined) return mapOf(map, `${place}.map`, inner, inner);
  }
  const expected = 'a boolean, an integer, a string, an array, {"set": [..]} or {"map": [..]}';
  throw mismatch(place, expected, data);
}

/** Checks and converts the data at a place, such as `put.v[2]`. */
type Converter<T = Value> = (data: unknown, place: string) => T;

function converterOf(shape: Shape): Converter {
  return (data, place) => toValue(shape, data, place);
}

function itemsOf<T>(data: unknown, place: string, item: Converter<T>): T[] {
  // Unlike `map`, `from` visits the holes of a sparse array.
  return Array.from(arrayOf(data, place), (each, at) => item(each, `${place}[${at}]`));
}

function mapOf(
  data: unknown,
  place: string,
  convertKey: Converter,
  convertValue: Converter,
): Value {
  const entries = itemsOf(data, place, (entry, at): [Value, Value] => {
    const [key, value] = arrayOf(entry, at, 2);
    return [convertKey(key, `${at}[0]`), convertValue(value, `${at}[1]`)];
  });
  const map = makeMap(entries);
  // The empty map is represented by the empty set.
  if (map.kind === 'set' || map.entries.length === entries.length) return map;
  throw new ClientError('invalid-value', `${place} has two entries with the same key`);
}

function arrayOf(data: unknown, place: string, length?: number): readonly unknown[] {
  if (Array.isArray(data) && (length === undefined || data.length === length)) return data;
  throw mismatch(place, length === undefined ? 'an array' : `an array of length ${length}`, data);
}

function placeholder(type: ValueType): Value {
  if (type.kind === 'tuple') return type.items.map(placeholder);
  if (type.kind !== 'record') return 0;
  return padded(
    type.fields.map((field) => placeholder(field.type)),
    0,
  );
}

/** A record with one field is a pair, whose second item is the integer 0. */
export function padded<T>(items: readonly T[], filler: T): readonly T[] {
  return items.length === 1 ? [...items, filler] : items;
}

function mismatch(place: string, expected: string, data: unknown): ClientError {
  const found = data === undefined ? 'is missing' : `is ${describe(data)}`;
  return new ClientError('invalid-value', `${place} ${found}, expected ${expected}`);
}

function describe(data: unknown): string {
  if (typeof data === 'string') return quoted(data);
  if (Array.isArray(data)) return `an array of length ${data.length}`;
  if (isJsonObject(data)) return 'an object';
  return data === null || typeof data === 'number' || typeof data === 'boolean'
    ? String(data)
    : `a ${typeof data}`;
}

/** Quotes the start of a text that came from outside. */
export function quoted(text: string): string {
  return text.length > 40 ? `${JSON.stringify(text.slice(0, 40))}..` : JSON.stringify(text);
}

/** Converts a decoded value to JSON data. */
export function dataOf(shape: Shape, value: Value): unknown {
  const parts = value as Fact;
  switch (shape.kind) {
    case 'enum':
      return shape.variants[value as number] ?? value;
    case 'record': {
      const entries: [string, unknown][] = [];
      for (const [at, { name, type }] of shape.fields.entries()) {
        if (isVisible(type)) entries.push([name, dataOf(type, parts[at] as Value)]);
      }
      // `fromEntries` defines properties, so that even a column `__proto__` becomes a field.
      return Object.fromEntries(entries);
    }
    case 'tuple':
      return shape.items.flatMap((item, at) =>
        isVisible(item) ? [dataOf(item, parts[at] as Value)] : [],
      );
    case 'list':
    case 'set':
      return elementsOf(value).map((item) => dataOf(shape.item, item));
    case 'map': {
      const entry: Shape = { kind: 'tuple', items: [shape.key, shape.value] };
      return elementsOf(value).map((each) => dataOf(entry, each));
    }
    case 'opaque': {
      if (typeof value !== 'object') return value;
      const items = elementsOf(value).map((item) => dataOf(shape, item));
      return isTuple(value) ? items : { [value.kind]: items };
    }
    default:
      return value;
  }
}

function elementsOf(value: Value): readonly Value[] {
  if (typeof value !== 'object') return [];
  if (isTuple(value)) return value;
  return value.kind === 'set' ? value.items : value.entries;
}
