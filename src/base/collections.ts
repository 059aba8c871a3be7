/** General helpers for collections: sums, grouping, combinatorial enumeration and fixpoints. */

/** Adds the values from left to right. The sum of no values is 0. */
export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Returns all permutations of the items, starting with the given order. */
export function permutations<T>(items: readonly T[]): readonly (readonly T[])[] {
  if (items.length === 0) return [[]];
  return items.flatMap((item, at) =>
    permutations(items.toSpliced(at, 1)).map((rest) => [item, ...rest]),
  );
}

/** Returns all combinations of `size` items, with repetition. */
export function multisets<T>(items: readonly T[], size: number): readonly (readonly T[])[] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) =>
    multisets(items.slice(at), size - 1).map((rest) => [item, ...rest]),
  );
}

/** Groups items by key. Groups are ordered by first appearance, and items keep their order. */
export function groupBy<T, K>(
  items: Iterable<T>,
  key: (item: T) => K,
): ReadonlyMap<K, readonly T[]> {
  return groupByEach(items, (item) => [key(item)]);
}

/** Like `groupBy`, but an item can belong to any number of groups. */
export function groupByEach<T, K>(
  items: Iterable<T>,
  keys: (item: T) => Iterable<K>,
): ReadonlyMap<K, readonly T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    for (const key of keys(item)) {
      const group = groups.get(key);
      if (group === undefined) groups.set(key, [item]);
      else group.push(item);
    }
  }
  return groups;
}

/**
 * Runs `step` until it leaves the size of a collection unchanged. That is a fixpoint if the step
 * only adds items, or only removes them.
 */
export function repeatUntilStable(collection: { readonly size: number }, step: () => void): void {
  let sizeBefore: number;
  do {
    sizeBefore = collection.size;
    step();
  } while (collection.size !== sizeBefore);
}

/** Returns `first`, followed by the items of `second` whose names it does not have. */
export function unionByName<T extends { readonly name: string }>(
  first: readonly T[],
  second: readonly T[],
): readonly T[] {
  const known = new Set(first.map(({ name }) => name));
  return [...first, ...second.filter(({ name }) => !known.has(name))];
}
