/** Checks what a mapping leaves in a field against the field's type. */

import type { JsonSchema } from '../../../language/ir/method.ts';

/** It is true where it cannot tell: for private parts, and where a recursive type repeats. */
export function hasType(schema: JsonSchema, value: unknown): boolean {
  const { type, format, anyOf } = schema;
  if (anyOf !== undefined) return anyOf.some((each) => hasType(each, value));
  if (schema.const !== undefined) return value === schema.const;
  if (type === undefined) return true;
  if (format === 'undefined' || format === 'bigint') return typeof value === format;
  if (format === 'date-time') return value instanceof Date;
  if (type === 'null') return value === null;
  if (type === 'array') return hasItems(schema, value);
  if (type === 'object')
    return value !== undefined && value !== null && hasProperties(schema, Object(value));
  return typeof value === type;
}

function hasItems(
  { format, prefixItems = [], minItems = 0, items }: JsonSchema,
  value: unknown,
): boolean {
  const isKeyed =
    (format === 'map' && value instanceof Map) || (format === 'set' && value instanceof Set);
  if (format === undefined ? !Array.isArray(value) : !isKeyed) return false;
  // A copy of an array would fill its holes.
  const all = Array.isArray(value) ? value : [...(value as Iterable<unknown>)];
  return (
    all.length >= minItems &&
    all.every((item, index) => hasType(prefixItems[index] ?? (items || {}), item))
  );
}

function hasProperties(
  { properties = {}, additionalProperties }: JsonSchema,
  object: object,
): boolean {
  // TypeScript names a property whose key is a symbol `__@name`.
  const named = Object.entries(properties).filter(([name]) => !/^(#|__@)/.test(name));
  const others = Object.entries(object).filter(([name]) => !Object.hasOwn(properties, name));
  return (
    named.every(([name, schema]) => hasType(schema, Reflect.get(object, name))) &&
    others.every(([, value]) => hasType(additionalProperties || {}, value))
  );
}
