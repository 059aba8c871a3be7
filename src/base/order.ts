/**
 * Comparators and sorting. Strings compare by UTF-16 code unit, never by locale, so that output is
 * the same on every machine.
 */
import { invariant } from './assert.ts';

/**
 * Returns a negative number if `a` sorts before `b`, zero if they tie, and a positive one
 * otherwise.
 */
export type Comparator<T> = (a: T, b: T) => number;

export function compareNumbers(a: number, b: number): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

export function compareStrings(a: string, b: string): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

/** Lexicographic order on arrays. A proper prefix sorts first. */
export function compareArrays<T>(compare: Comparator<T>): Comparator<readonly T[]> {
  return (a, b) => {
    for (const [index, left] of a.entries()) {
      if (index >= b.length) return 1;
      const order = compare(left, b[index] as T);
      if (order !== 0) return order;
    }
    return a.length - b.length;
  };
}

/** Compares items by a key. The keys must be all strings or all numbers. */
export function by<T>(key: (item: T) => string | number): Comparator<T> {
  return (a, b) => compareKeys(key(a), key(b));
}

/** Combines comparators: each one breaks the ties of those before it. */
export function inOrder<T>(...comparators: readonly Comparator<T>[]): Comparator<T> {
  return (a, b) => {
    for (const compare of comparators) {
      const order = compare(a, b);
      if (order !== 0) return order;
    }
    return 0;
  };
}

/** Returns a sorted copy. The sort is stable. */
export function sorted<T>(items: Iterable<T>, compare: Comparator<T>): readonly T[] {
  return [...items].sort(compare);
}

export function sortedBy<T>(items: Iterable<T>, key: (item: T) => string | number): readonly T[] {
  const keyed = Array.from(items, (item) => ({ item, key: key(item) }));
  return keyed.sort((a, b) => compareKeys(a.key, b.key)).map(({ item }) => item);
}

/** Returns the distinct strings, sorted. */
export function sortedStrings(items: Iterable<string>): readonly string[] {
  return sorted(new Set(items), compareStrings);
}

function compareKeys(a: string | number, b: string | number): number {
  if (typeof a === 'number' && typeof b === 'number') return compareNumbers(a, b);
  invariant(
    typeof a === 'string' && typeof b === 'string',
    'sort keys are all strings or all numbers',
  );
  return compareStrings(a, b);
}
