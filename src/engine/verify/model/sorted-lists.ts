/** Multisets of numbers, represented as ascending lists. */

/** Merges two ascending lists. */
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

/** Computes the multiset difference `all` minus `others`. */
export function without(all: readonly number[], others: readonly number[]): readonly number[] {
  const left = all.slice();
  for (const item of others) {
    const at = left.indexOf(item);
    if (at >= 0) left.splice(at, 1);
  }
  return left;
}

export function sameNumbers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at]);
}
