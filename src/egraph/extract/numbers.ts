/** Reads of floating-point arrays at indices that the caller knows to be inside: plain loads, as `at` of integers. */
export function valueAt(array: Float64Array, index: number): number {
  return array[index] ?? 0;
}
