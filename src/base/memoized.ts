/** Memoization by object identity. */

/**
 * Memoizes a function of one object, which must never be mutated. A result is cached until its key
 * is garbage collected.
 */
export function memoized<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const cache = new WeakMap<K, { readonly value: V }>();
  return (key) => {
    const found = cache.get(key);
    if (found !== undefined) return found.value;
    const value = compute(key);
    cache.set(key, { value });
    return value;
  };
}
