/** Fits the unit costs of a cost model to the measured CPU time of processes. */

import { at } from '../base/assert.ts';
import { sum } from '../base/collections.ts';
import { type Batching, mapWork, type Work, workTerms } from './cost-model.ts';

/** One process in one measurement window. All figures are per command. */
export interface Sample {
  /** The work that the simulator counted for the process's role. */
  readonly work: Work;
  /** The batches that the process evaluated, and the flushes that it completed. */
  readonly ticks: number;
  readonly flushes: number;
  /** The measured CPU time. */
  readonly microseconds: number;
  /** The relative importance of the sample. */
  readonly weight: number;
}

export interface FittedCosts extends Pick<Batching, 'tick' | 'flush'> {
  readonly work: Work;
}

/** Returns the non-negative costs, in microseconds, that minimize the squared relative errors. */
export function fitCosts(samples: readonly Sample[]): FittedCosts {
  const rows = samples.map((sample) => {
    const scale = Math.sqrt(sample.weight) / sample.microseconds;
    // A process wakes up for a batch, not for a command.
    const units = workTerms.map((term) => (term === 'wake' ? 0 : sample.work[term]));
    const all = [...units, sample.ticks, sample.flushes];
    return { x: all.map((each) => each * scale), y: sample.microseconds * scale };
  });
  const costs = nonNegativeLeastSquares(rows, workTerms.length + 2);
  return {
    work: mapWork((term) => at(costs, workTerms.indexOf(term))),
    tick: at(costs, workTerms.length),
    flush: at(costs, workTerms.length + 1),
  };
}

/** Enough for the few correlated terms of a cost model to converge to three digits. */
const sweeps = 20_000;

/** Minimizes the sum of (x . c - y)^2 over c >= 0 by cyclic coordinate descent. */
function nonNegativeLeastSquares(
  rows: readonly { readonly x: readonly number[]; readonly y: number }[],
  size: number,
): readonly number[] {
  const costs = Array.from({ length: size }, () => 0);
  const gram = costs.map((_, i) =>
    costs.map((_, j) => sum(rows.map(({ x }) => at(x, i) * at(x, j)))),
  );
  const moments = costs.map((_, i) => sum(rows.map(({ x, y }) => at(x, i) * y)));
  for (let sweep = 0; sweep < sweeps; sweep++) {
    for (const [i, row] of gram.entries()) {
      if (at(row, i) === 0) continue;
      const gradient = sum(row.map((each, j) => each * at(costs, j))) - at(moments, i);
      costs[i] = Math.max(0, at(costs, i) - gradient / at(row, i));
    }
  }
  return costs;
}
