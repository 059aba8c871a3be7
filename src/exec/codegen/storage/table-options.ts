/** What a table of a generated module is made from, and how its columns are hashed. */
import type { Type } from '../../../ir/type.ts';
import type { GroupsOfTable } from '../aggregate/group-table.ts';
import { isFlat, isName } from '../expression-text.ts';
import type { Lines } from '../text.ts';

/** What is carried into the next tick. */
export type Carry =
  /** Nothing: the clauses of each tick say what holds. */
  | 'none'
  /** What `:+` clauses derive. */
  | 'next'
  /** That, and every fact that holds. */
  | 'persist'
  /** What other code says. */
  | 'given';

export interface TableOptions {
  readonly title: string;
  readonly types: readonly (Type | null)[];
  /** Columns whose values tell its facts apart, or nearly: the whole fact is found by their hash. */
  readonly keyColumns: readonly number[];
  /** Holds only what a tick brings, and nothing asks for what it held before: emptied when the tick ends. */
  readonly isEvent: boolean;
  /** Of events: it does no harm when one that comes twice is read twice. */
  readonly mayRepeat: boolean;
  /** Of events: messages that clauses only walk over stay the arrays that they came as. */
  readonly isRaw: boolean;
  /** Where its facts are, if it has no records of its own. */
  readonly groups: GroupsOfTable | null;
  /** What holds of it is derived by a recursive unit. */
  readonly isRecursive: boolean;
  /** Its facts are kept until a bound has passed them, so most of them grow old. */
  readonly isLog: boolean;
  /** Of a log with a tail: the column of its sequence number. */
  readonly tailBy: number | null;
  readonly carry: Carry;
}

/** The hash of a value of this type, as text. */
export function hashOf(type: Type | null, value: string): string {
  if (isFlat(type) && isName(value)) {
    return type.items.reduce(
      (hash, item, at) => `mix(${hash}, ${hashOf(item, `${value}[${at}]`)})`,
      '3',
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

/** As `hashOf`, from the numbers in the value alone; null where it has none. */
function quickHashOf(type: Type | null, value: string): string | null {
  if (isFlat(type) && isName(value)) {
    const parts = type.items.flatMap((item, at) => quickHashOf(item, `${value}[${at}]`) ?? []);
    return parts.length === 0 ? null : parts.reduce((hash, part) => `mix(${hash}, ${part})`, '3');
  }
  return type !== null && ['int', 'id', 'bool'].includes(type.kind) ? hashOf(type, value) : null;
}

/**
 * Texts of the hash of several values, the quickest one first and each better than the one before; the last one looks at
 * everything. Most facts differ in one integer, often a sequence number: as it is, it puts neighbours side by side.
 */
export type Hashes = readonly string[];

export function hashesOf(types: readonly (Type | null)[], names: readonly string[]): Hashes {
  const numbers = names.flatMap((name, at) => quickHashOf(types[at] ?? null, name) ?? []);
  const home = (['int', 'id'] as const).flatMap((kind) =>
    names.filter((_, at) => types[at]?.kind === kind).map((name) => `${name} | 0`),
  );
  const mixed = (parts: readonly string[]): string =>
    parts.reduce((hash, part) => `mix(${hash}, ${part})`, '7');
  const full = mixed(names.map((name, at) => hashOf(types[at] ?? null, name)));
  const quicker = [...home.slice(0, 1), ...(numbers.length === 0 ? [] : [mixed(numbers)])];
  return [...quicker.filter((text) => text !== full), full];
}

/** `hash_id(..)`; `W_id` says which one is used, and `better_id(..)` is any but the first. */
export function hashFunction(id: string, parameters: string, hashes: Hashes): Lines {
  const [quickest, better, full] = hashes;
  if (better === undefined) return [`function hash_${id}(${parameters}) { return ${quickest}; }`];
  const others = full === undefined ? better : `W_${id} === 1 ? ${better} : ${full}`;
  return [
    `let W_${id} = 0;`,
    `function better_${id}(${parameters}) { return ${others}; }`,
    `function hash_${id}(${parameters}) { return W_${id} === 0 ? ${quickest} : better_${id}(${parameters}); }`,
  ];
}

/** Takes the next hash for a table that grows, once long chains show that this one doesn't tell its facts apart. */
export function betterHash(id: string, hashes: Hashes, heads: string, link: string): Lines {
  if (hashes.length < 2) return [];
  return [`if (W_${id} < ${hashes.length - 1} && isLong(${heads}, '${link}')) W_${id} += 1;`];
}

/** Hashes record `r` anew, whose hash is in `field`, if another hash is used than at first. */
export function hashAgain(id: string, hashes: Hashes, field: string, values: string): Lines {
  return hashes.length < 2 ? [] : [`if (W_${id} !== 0) r.${field} = better_${id}(${values});`];
}
