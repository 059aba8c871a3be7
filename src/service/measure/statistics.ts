/** Summary statistics for repeated measurements. */
import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { compareNumbers, sorted } from '../../base/order.ts';

/** Returns 0 if there are no values. */
export function median(values: readonly number[]): number {
  const ascending = sorted(values, compareNumbers);
  const middle = Math.floor(ascending.length / 2);
  const upper = ascending[middle] ?? 0;
  return ascending.length % 2 === 1 ? upper : ((ascending[middle - 1] ?? 0) + upper) / 2;
}

/** The two-sided 95 % quantiles of Student's t distribution for 1 to 10 degrees of freedom. */
const tQuantiles = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228];

export interface RatioEstimate {
  /** The trimmed geometric mean. */
  readonly mean: number;
  /** The 95 % confidence interval of the mean, or null for a single ratio. */
  readonly interval: readonly [number, number] | null;
}

/** The part of the ratios that is left out at each end. */
const trimmed = 0.2;

/**
 * Summarizes positive ratios of paired measurements by the trimmed mean of their logarithms, with the
 * t-interval of Tukey and McLaughlin (1963). One round in which the machine stalled then decides
 * nothing. Fewer than five ratios are not trimmed.
 */
export function estimateRatio(ratios: readonly number[]): RatioEstimate {
  const logarithms = sorted(ratios.map(Math.log), compareNumbers);
  const cut = Math.floor(trimmed * ratios.length);
  const kept = logarithms.slice(cut, ratios.length - cut);
  const mean = sum(kept) / kept.length;
  const degrees = kept.length - 1;
  if (degrees < 1) return { mean: Math.exp(mean), interval: null };
  const [low, high] = [at(kept, 0), at(kept, degrees)];
  const winsorized = logarithms.map((each) => Math.min(Math.max(each, low), high));
  const centre = sum(winsorized) / ratios.length;
  const variance = sum(winsorized.map((each) => (each - centre) ** 2)) / degrees;
  // Beyond the table, the approximation is less than 1 % too wide.
  const quantile = tQuantiles[degrees - 1] ?? 1.96 + 2.7 / degrees;
  const margin = quantile * Math.sqrt(variance / kept.length);
  return { mean: Math.exp(mean), interval: [Math.exp(mean - margin), Math.exp(mean + margin)] };
}
