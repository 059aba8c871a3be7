/** Hashes of values, for the tables of generated code. */

import { isTuple, type Value } from '../../value.ts';

/** A longer string is hashed by about this many evenly spaced UTF-16 code units. */
const hashedUnits = 64;

/** Hashes a string to a 32-bit integer, in the manner of FNV-1a. */
export function hashString(text: Value): number {
  if (typeof text !== 'string') return hashValue(text);
  const stride = text.length <= hashedUnits ? 1 : Math.floor(text.length / hashedUnits);
  let hash = text.length;
  for (let at = 0; at < text.length; at += stride) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return hash;
}

export function hashValue(value: Value): number {
  if (typeof value === 'number') return value | 0;
  if (typeof value === 'string') return hashString(value);
  if (typeof value === 'boolean') return value ? 1 : 2;
  if (isTuple(value)) return hashSequence(value, 3);
  if (value.kind === 'set') return hashSequence(value.items, 5);
  return value.entries.reduce((hash, entry) => mix(hash, hashSequence(entry, 3)), 7);
}

/** Combines a hash with the hash of one more column. */
export function mix(hash: number, column: number): number {
  const mixed = Math.imul(hash ^ column, 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
}

function hashSequence(items: readonly Value[], seed: number): number {
  let hash = seed;
  for (const item of items) hash = mix(hash, hashValue(item));
  return hash;
}
