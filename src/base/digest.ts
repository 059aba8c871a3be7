/** Canonical JSON and SHA-256, from which stable content-based ids are computed. */
import { invariant } from './assert.ts';

/**
 * Serializes a value as JSON with sorted object keys, so that equal values give equal text. Fields
 * that are `undefined` are omitted.
 *
 * Throws an `InvariantError` on values that `JSON.stringify` would silently change, such as `NaN`,
 * functions, maps and sparse arrays.
 */
export function canonicalJson(value: unknown): string {
  if (value === null || typeof value === 'boolean' || typeof value === 'string') {
    return JSON.stringify(value);
  }
  if (typeof value === 'number') {
    invariant(Number.isFinite(value), 'canonical JSON holds finite numbers only');
    return JSON.stringify(value);
  }
  let text = '';
  if (Array.isArray(value)) {
    // Loop by index, so that a hole throws instead of being skipped.
    for (let index = 0; index < value.length; index++) {
      text += `${index === 0 ? '' : ','}${canonicalJson(value[index])}`;
    }
    return `[${text}]`;
  }
  invariant(isPlainObject(value), 'canonical JSON holds plain data only');
  // The default comparator sorts strings by code unit.
  for (const key of Object.keys(value).sort()) {
    const field = value[key];
    if (field === undefined) continue;
    text += `${text === '' ? '' : ','}${JSON.stringify(key)}:${canonicalJson(field)}`;
  }
  return `{${text}}`;
}

/** Returns the SHA-256 digest of the UTF-8 encoding of `text`, in lowercase hexadecimal. */
export function sha256(text: string): string {
  // An import would keep the explorer's page from using `canonicalJson`.
  const { createHash } = process.getBuiltinModule('node:crypto');
  return createHash('sha256').update(text, 'utf8').digest('hex');
}

function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
