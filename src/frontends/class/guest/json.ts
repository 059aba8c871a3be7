/** Converts arguments from JSON, and results to JSON (docs/reference/classes.md#types). */

import type { JsonSchema } from '../../../language/ir/method.ts';
import { define } from './constants.ts';

/** Replicas would run out of stack at different depths. */
const depthMax = 200;

/** Returns the parameters with a cycle for each `x-ref`. */
export function linked(parameters: JsonSchema): JsonSchema {
  const entries = Object.entries(parameters.properties ?? {}).map(([name, schema]) => {
    const anchors = new Map<unknown, JsonSchema>();
    const references: JsonSchema[] = [];
    const copy = JSON.parse(JSON.stringify(schema), (_, part) => {
      if (typeof part['x-anchor'] === 'number') anchors.set(part['x-anchor'], part);
      if (typeof part['x-ref'] === 'number') references.push(part);
      return part;
    });
    for (const each of references) Object.assign(each, anchors.get(each['x-ref']));
    return [name, copy];
  });
  return { ...parameters, properties: Object.fromEntries(entries) };
}

/** Checks JSON data against a `linked` schema, and returns the value that it stands for. Throws `TypeError`. */
export function fromJson(schema: JsonSchema, data: unknown, place: string, depth = 0): unknown {
  requireForm(schema, data, place);
  return fromWellFormed(schema, data, place, depth);
}

/** Like `fromJson`, for data that has passed `hasForm`. */
function fromWellFormed(schema: JsonSchema, data: unknown, place: string, depth: number): unknown {
  if (depth > depthMax) throw new TypeError(`an argument has more than ${depthMax} levels`);
  if (schema.anyOf !== undefined) return fromUnion(schema.anyOf, data, place, depth);
  if (schema.type === 'object')
    return fromObject(schema, data as Record<string, unknown>, place, depth);
  if (schema.type === 'array') return fromArray(schema, data as unknown[], place, depth);
  if (schema.format === 'bigint') return BigInt(data as string | number);
  if (schema.format === 'date-time') return new Date(data as string);
  return schema.format === 'undefined' ? undefined : data;
}

function requireForm(schema: JsonSchema, data: unknown, place: string): void {
  if (hasForm(schema, data)) return;
  const found = data === undefined ? 'missing' : JSON.stringify(data).slice(0, 40);
  throw new TypeError(`${place} is ${found}, expected ${describe(schema)}`);
}

/** Without a zone, each replica would use its own. A day alone is in UTC. */
const timeWithZone = /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d))?$/;

/** Checks the data, but not its parts. */
function hasForm(schema: JsonSchema, data: unknown): boolean {
  const { type, format, anyOf } = schema;
  if (anyOf !== undefined) return anyOf.some((each) => hasForm(each, data));
  if (schema.const !== undefined) return data === schema.const;
  if (type === undefined) return data !== undefined;
  if (data === null) return type === 'null';
  if (Array.isArray(data)) return type === 'array';
  if (format === 'bigint')
    return typeof data === 'string' ? /^-?\d+$/.test(data) : Number.isSafeInteger(data);
  if (format !== 'date-time') return typeof data === type;
  return typeof data === 'string' && isTime(data);
}

function isTime(text: string): boolean {
  if (!timeWithZone.test(text) || Number.isNaN(Date.parse(text))) return false;
  // JavaScript takes 31 February for a day in March.
  const day = text.slice(0, 10);
  return new Date(day).toISOString().startsWith(day);
}

function describe(schema: JsonSchema): string {
  const { type = 'value', format, anyOf } = schema;
  if (anyOf !== undefined) return [...new Set(anyOf.map(describe))].join(' or ');
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (format === 'bigint') return 'a string of digits';
  if (format === 'date-time') return 'a time such as "2030-01-31T12:00:00Z"';
  if (type === 'null') return type;
  return type === 'array' || type === 'object' ? `an ${type}` : `a ${type}`;
}

function fromUnion(
  cases: readonly JsonSchema[],
  data: unknown,
  place: string,
  depth: number,
): unknown {
  const problems = new Set<string>();
  for (const schema of cases.filter((each) => hasForm(each, data))) {
    try {
      return fromWellFormed(schema, data, place, depth);
    } catch (thrown) {
      problems.add((thrown as TypeError).message);
    }
  }
  throw new TypeError([...problems].join('; or '));
}

function fromObject(
  schema: JsonSchema,
  data: Record<string, unknown>,
  place: string,
  depth: number,
): object {
  const { properties = {}, required = [], additionalProperties } = schema;
  // This level is checked first, or a recursive union would descend once for each of its cases.
  const fields = Object.keys(data).map((name) => {
    const field = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (!field) {
      const known = Object.keys(properties).join(', ') || 'none';
      throw new TypeError(
        `${place} has no field ${JSON.stringify(name.slice(0, 40))}; it has ${known}`,
      );
    }
    requireForm(field, data[name], `${place}.${name}`);
    return { name, field };
  });
  for (const name of required) {
    if (!Object.hasOwn(data, name))
      requireForm(properties[name] ?? {}, undefined, `${place}.${name}`);
  }
  const object = {};
  for (const { name, field } of fields) {
    const value = fromWellFormed(field, data[name], `${place}.${name}`, depth + 1);
    // An explicit `undefined` would erase a stored value in `{ ...stored, ...changes }`.
    if (value !== undefined) define(object, name, value);
  }
  return object;
}

function fromArray(
  schema: JsonSchema,
  data: readonly unknown[],
  place: string,
  depth: number,
): object {
  const { prefixItems = [], minItems = 0, items, format } = schema;
  if (data.length < minItems) throw new TypeError(`${place} has fewer than ${minItems} items`);
  const values = data.map((each, at) => {
    const item = prefixItems[at] ?? items;
    if (!item) throw new TypeError(`${place} has more than ${prefixItems.length} items`);
    return fromJson(item, each, `${place}[${at}]`, depth + 1);
  });
  if (format === 'map') return new Map(values as [unknown, unknown][]);
  return format === 'set' ? new Set(values) : values;
}

/** Prints a value as JSON. Throws `TypeError` if it has a cycle or a part without such a form. */
export function toJson(value: unknown): string {
  return JSON.stringify(value ?? null, jsonFormOf);
}

function jsonFormOf(_: string, value: unknown): unknown {
  if (typeof value === 'number') return Number.isFinite(value) ? value : `${value}`;
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value === 'function' || typeof value === 'symbol') {
    throw new TypeError(`a ${typeof value} cannot be returned`);
  }
  return value instanceof Map || value instanceof Set ? [...value] : value;
}
