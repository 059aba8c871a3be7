/** Fits the unit costs of a cost model to the measured CPU time of processes. */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { mapWork, type Work, workTerms } from './cost-model.ts';

/** One process at saturation. Both figures are per command. */
export interface Sample {
  /** The work that the simulator counted for the process's role. */
  readonly work: Work;
  /** The measured CPU time. */
  readonly microseconds: number;
}

/** The rounds of reweighting after which the costs no longer change. */
const reweightings = 8;

/**
 * Returns the non-negative costs, in microseconds, that minimize the squared relative errors. An
 * error is relative to the geometric mean of the measured and the fitted time. Relative to the
 * measured time alone, a fit that is far too low would count less than one that is a little high.
 */
export function fitCosts(samples: readonly Sample[]): Work {
  let costs: readonly number[] | null = null;
  for (let round = 0; round <= reweightings; round++) {
    const rows = samples.map((sample) => rowOf(sample, costs));
    costs = nonNegativeLeastSquares(rows, workTerms.length);
  }
  const fitted = costs ?? [];
  return mapWork((term) => at(fitted, workTerms.indexOf(term)));
}

interface Row {
  readonly x: readonly number[];
  readonly y: number;
}

/** Scales a sample by its size under the `costs` of the previous round. */
function rowOf(sample: Sample, costs: readonly number[] | null): Row {
  // A process wakes up for a batch, not for a command.
  const units = workTerms.map((term) => (term === 'wake' ? 0 : sample.work[term]));
  const fitted = costs === null ? 0 : sum(units.map((each, term) => each * at(costs, term)));
  // The measured time stands in for the fitted one until there is a fit.
  const squaredMean = sample.microseconds * (fitted || sample.microseconds);
  const scale = 1 / Math.sqrt(squaredMean);
  return { x: units.map((each) => each * scale), y: sample.microseconds * scale };
}

/** Enough for the few correlated terms of a cost model to converge to three digits. */
const sweeps = 20_000;

/** Minimizes the sum of (x . c - y)^2 over c >= 0 by cyclic coordinate descent. */
function nonNegativeLeastSquares(rows: readonly Row[], size: number): readonly number[] {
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
