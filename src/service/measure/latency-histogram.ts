/**
 * Collects the latencies of a window in an HDR histogram, with a resolution of 1 µs and three
 * significant digits.
 */
import { build, type Histogram } from 'hdr-histogram-js';
import type { LatencyStats } from './load-protocol.ts';

export class LatencyHistogram {
  readonly #histogram: Histogram = build({
    bitBucketSize: 64,
    autoResize: true,
    lowestDiscernibleValue: 1,
    highestTrackableValue: 2 ** 32,
    numberOfSignificantValueDigits: 3,
    useWebAssembly: false,
  });

  record(ms: number): void {
    this.#histogram.recordValue(Math.max(1, Math.round(ms * 1000)));
  }

  /** Returns the statistics and resets the histogram. Returns null if nothing was recorded. */
  take(): LatencyStats | null {
    const histogram = this.#histogram;
    if (histogram.totalCount === 0) return null;
    const at = (percentile: number): number => histogram.getValueAtPercentile(percentile) / 1000;
    const stats = {
      p50: at(50),
      p99: at(99),
      max: histogram.maxValue / 1000,
      mean: histogram.mean / 1000,
    };
    histogram.reset();
    return stats;
  }
}
