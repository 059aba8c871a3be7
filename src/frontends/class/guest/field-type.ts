/** Compares the type of a field with a value, or with its type in another version. */

import type { ClassVersion, Declarations, JsonSchema } from '../../../language/ir/method.ts';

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

/** Checks that every value of a field of a class also has the new type. It is false where it cannot tell. */
export function widens(from: JsonSchema, to: JsonSchema): boolean {
  if (JSON.stringify(from) === JSON.stringify(to) || Object.keys(to).length === 0) return true;
  if (from.anyOf) return from.anyOf.every((each) => widens(each, to));
  if (to.anyOf) return to.anyOf.some((each) => widens(from, each));
  if (from.format !== to.format) return false;
  if (from.const !== undefined) return typeof from.const === to.type;
  if (from.type === undefined || from.type !== to.type || from.minItems !== to.minItems)
    return false;
  const fits = (old?: JsonSchema | false, next?: JsonSchema | false): boolean =>
    !old || (!!next && widens(old, next));
  return (
    fits(from.items, to.items) &&
    fits(from.additionalProperties, to.additionalProperties) &&
    (from.prefixItems ?? []).every((old, index) => fits(old, to.prefixItems?.[index])) &&
    Object.entries(from.properties ?? {}).every(([name, old]) =>
      fits(old, to.properties?.[name]),
    ) &&
    (to.required ?? []).every((name) => from.required?.includes(name))
  );
}

/** Describes a change after which the stored values may mean something else. */
export function breakingChange(old: ClassVersion, next: Declarations): string | undefined {
  for (const [field, schema] of Object.entries(old.fields)) {
    const kept = next.fields[field];
    if (kept === undefined) return `the field ${field} is removed`;
    if (!widens(schema, kept)) return `the field ${field} has another type`;
  }
  for (const [variant, values] of Object.entries(old.variants ?? {})) {
    const kept = next.variants[variant] ?? values;
    if (values.some((each) => !kept.includes(each))) return `${variant} has another value`;
  }
  return undefined;
}
