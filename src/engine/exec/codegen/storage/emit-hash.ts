/**
 * Emits the adaptive hash functions of tables and groups. A table starts with the cheapest hash
 * and switches to a more thorough one if it finds long chains while growing.
 */
import type { Type } from '../../../../language/ir/type.ts';
import { isFlat, isName } from '../emit-expression.ts';
import type { Lines } from '../js-source.ts';

/** Emits the combination of these hashes, starting from a seed. */
function emitMix(seed: number, hashes: readonly string[]): string {
  return hashes.reduce((mixed, hash) => `mix(${mixed}, ${hash})`, `${seed}`);
}

/** Emits the hash of a value of this type. */
function emitHash(type: Type | null, value: string): string {
  if (isFlat(type) && isName(value)) {
    return emitMix(
      3,
      type.items.map((item, at) => emitHash(item, `${value}[${at}]`)),
    );
  }
  switch (type?.kind) {
    case 'int':
    case 'id':
      return `${value} | 0`;
    case 'bool':
      return `${value} ? 1 : 2`;
    case 'string':
      return `hs(${value})`;
    default:
      return `hv(${value})`;
  }
}

/**
 * Like `emitHash`, but uses only the integers, ids and booleans of the value. Null if it has none.
 */
function emitQuickHash(type: Type | null, value: string): string | null {
  if (isFlat(type) && isName(value)) {
    const parts = type.items.flatMap((item, at) => emitQuickHash(item, `${value}[${at}]`) ?? []);
    return parts.length === 0 ? null : emitMix(3, parts);
  }
  return type !== null && ['int', 'id', 'bool'].includes(type.kind) ? emitHash(type, value) : null;
}

/**
 * Alternative hash expressions, from the cheapest to one that covers all columns. Most facts differ
 * in one integer, often a sequence number. Using it unmixed puts consecutive facts in adjacent
 * buckets.
 */
export type Hashes = readonly string[];

/** Returns the alternative hashes of the named values. The first uses a `preferred` one if it can. */
export function hashesOf(
  types: readonly (Type | null)[],
  names: readonly string[],
  preferred: readonly string[] = [],
): Hashes {
  const numbers = names.flatMap((name, at) => emitQuickHash(types[at] ?? null, name) ?? []);
  const ofKind = (kind: Type['kind']) => names.filter((_, at) => types[at]?.kind === kind);
  const integers = [...ofKind('int'), ...ofKind('id')];
  const unmixed = integers.find((name) => preferred.includes(name)) ?? integers[0];
  const quicker: string[] = [];
  if (unmixed !== undefined) quicker.push(`${unmixed} | 0`);
  if (numbers.length > 0) quicker.push(emitMix(7, numbers));
  const columns = names.map((name, at) => emitHash(types[at] ?? null, name));
  const full = emitMix(7, columns);
  return [...quicker.filter((text) => text !== full), full];
}

/**
 * Emits `hash_id(..)`. `W_id` selects the alternative, and `better_id(..)` computes any but the
 * first.
 */
export function emitHashFunction(id: string, parameters: string, hashes: Hashes): Lines {
  const [quickest, better, full] = hashes;
  if (better === undefined) return [`function hash_${id}(${parameters}) { return ${quickest}; }`];
  const others = full === undefined ? better : `W_${id} === 1 ? ${better} : ${full}`;
  return [
    `let W_${id} = 0;`,
    `function better_${id}(${parameters}) { return ${others}; }`,
    `function hash_${id}(${parameters}) { return W_${id} === 0 ? ${quickest} : better_${id}(${parameters}); }`,
  ];
}

/** Emits the switch to the next hash, which a growing table makes when it finds a long chain. */
export function emitHashUpgrade(id: string, hashes: Hashes, heads: string, link: string): Lines {
  if (hashes.length < 2) return [];
  return [`if (W_${id} < ${hashes.length - 1} && isLong(${heads}, '${link}')) W_${id} += 1;`];
}

/** Emits the recomputation of the hash in `r.field`, if the table has left its first hash. */
export function emitRehash(id: string, hashes: Hashes, field: string, values: string): Lines {
  return hashes.length < 2 ? [] : [`if (W_${id} !== 0) r.${field} = better_${id}(${values});`];
}
