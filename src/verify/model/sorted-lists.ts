/** Lists of numbers in ascending order. */

/** Two ascending lists as one. */
export function mergeSorted(a: readonly number[], b: readonly number[]): readonly number[] {
  const merged: number[] = [];
  let next = 0;
  for (const item of a) {
    while (next < b.length && (b[next] as number) <= item) merged.push(b[next++] as number);
    merged.push(item);
  }
  while (next < b.length) merged.push(b[next++] as number);
  return merged;
}

/** By count: of a bag's output that was sent twice, one may be lost. */
export function without(emitted: readonly number[], others: readonly number[]): readonly number[] {
  const left = [...others];
  return emitted.filter((each) => {
    const known = left.indexOf(each);
    if (known >= 0) left.splice(known, 1);
    return known < 0;
  });
}

/** The second has each number of the first, at least as often. */
export function isWithin(some: ArrayLike<number>, all: ArrayLike<number>): boolean {
  let next = 0;
  for (let at = 0; at < some.length; at++) {
    const item = some[at] as number;
    while (next < all.length && (all[next] as number) < item) next++;
    if (all[next++] !== item) return false;
  }
  return true;
}
