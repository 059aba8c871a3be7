/** Robust summary statistics for repeated measurements. */
import { compareNumbers, sorted } from '../base/order.ts';

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
  /** The median absolute deviation. */
  readonly mad: number;
}

/** Summarizes `values`. All fields are 0 if there are none. */
export function spreadOf(values: readonly number[]): Spread {
  const ascending = sorted(values, compareNumbers);
  const middle = medianOf(ascending);
  const distances = values.map((value) => Math.abs(value - middle));
  return {
    median: middle,
    min: ascending[0] ?? 0,
    max: ascending.at(-1) ?? 0,
    mad: medianOf(sorted(distances, compareNumbers)),
  };
}

export function median(values: readonly number[]): number {
  return medianOf(sorted(values, compareNumbers));
}

function medianOf(ascending: readonly number[]): number {
  const middle = Math.floor(ascending.length / 2);
  const upper = ascending[middle] ?? 0;
  return ascending.length % 2 === 1 ? upper : ((ascending[middle - 1] ?? 0) + upper) / 2;
}
