/** Summary statistics for repeated measurements. */
import { sum } from '../base/collections.ts';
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

/** The two-sided 95 % quantiles of Student's t distribution for 1 to 10 degrees of freedom. */
const tQuantiles = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228];

export interface RatioEstimate {
  /** The geometric mean. */
  readonly mean: number;
  /** The 95 % confidence interval of the mean, or null for a single ratio. */
  readonly interval: readonly [number, number] | null;
}

/** Summarizes positive ratios of paired measurements by a t-interval of their logarithms. */
export function estimateRatio(ratios: readonly number[]): RatioEstimate {
  const logarithms = ratios.map(Math.log);
  const mean = sum(logarithms) / ratios.length;
  const degrees = ratios.length - 1;
  if (degrees < 1) return { mean: Math.exp(mean), interval: null };
  const variance = sum(logarithms.map((each) => (each - mean) ** 2)) / degrees;
  // Beyond the table, the approximation is less than 1 % too wide.
  const quantile = tQuantiles[degrees - 1] ?? 1.96 + 2.7 / degrees;
  const margin = quantile * Math.sqrt(variance / ratios.length);
  return { mean: Math.exp(mean), interval: [Math.exp(mean - margin), Math.exp(mean + margin)] };
}
