/**
 * Routes a message to a partition of the addressed member, by the key `by (e, ..)` of its channel.
 *
 * A single integer `e` goes to partition `e mod n`, which is never negative. Any other key goes to
 * `hash mod n`. The hash is 32-bit FNV-1a over the UTF-8 bytes of the key's canonical text,
 * followed by the finalizer of MurmurHash3. Existing plans depend on it, so it must not change:
 * `routeHash(['a'])` is 0x499fde3c and `routeHash([1, 2])` is 0x407a6f66 (test/engine/exec/route.test.ts).
 */
import { floorModulo } from './arithmetic.ts';
import { type Fact, keyOfFact } from './value.ts';

/** Returns the partition, from 0, that receives a message with this key. */
export function partitionOf(values: Fact, partitions: number): number {
  if (partitions === 1) return 0;
  const only = values[0];
  if (values.length === 1 && typeof only === 'number') return floorModulo(only, partitions);
  return routeHash(values) % partitions;
}

/** Hashes a key to an unsigned 32-bit integer. */
export function routeHash(values: Fact): number {
  return hashText(keyOfFact(values));
}

const fnvBasis = 0x811c9dc5;

/** Hashes a text to an unsigned 32-bit integer. */
function hashText(text: string): number {
  let hash = fnvBasis;
  const bytes = utf8Of(text);
  for (let at = 0; at < bytes.length; at++) hash = withByte(hash, bytes.charCodeAt(at));
  return finalized(hash);
}

/** Appends 16 bits of the hash of the text in parentheses to `hashText`. One pass computes both. */
export function hashText48(text: string): number {
  let plain = fnvBasis;
  let enclosed = withByte(fnvBasis, '('.charCodeAt(0));
  const bytes = utf8Of(text);
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes.charCodeAt(at);
    plain = withByte(plain, byte);
    enclosed = withByte(enclosed, byte);
  }
  return finalized(plain) * 0x10000 + (finalized(withByte(enclosed, ')'.charCodeAt(0))) & 0xffff);
}

function withByte(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x01000193);
}

function finalized(state: number): number {
  let hash = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** Returns the UTF-8 bytes of a text, one per character. ASCII needs no buffer, which is slow. */
function utf8Of(text: string): string {
  for (let at = 0; at < text.length; at++) {
    if (text.charCodeAt(at) > 0x7f) return Buffer.from(text, 'utf8').toString('latin1');
  }
  return text;
}
