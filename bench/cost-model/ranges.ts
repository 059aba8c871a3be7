/**
 * Sensitivity analysis for the fit: the range of a unit cost or of a predicted speedup, over all
 * costs that fit the published data equally well.
 */

import type { WorkTerm } from '../../src/optimizer/extract/cost-model.ts';
import { fittedTerms, type PlanLoad, type Region, rowOf } from './fit.ts';
import { type Constraint, isFeasible, minimize } from './linear-program.ts';

export interface Range {
  readonly min: number;
  /** Infinite if the data give no upper bound. */
  readonly max: number;
}

type Roles = PlanLoad['roles'];

/** Returns the range of one term's cost, in microseconds per unit. */
export function costRange(regions: readonly Region[], term: WorkTerm): Range {
  const unit = fittedTerms.map((each) => (each === term ? 1 : 0));
  const down = regions.map((region) => minimize(unit, region)?.value ?? 0);
  const minus = unit.map((n) => -n);
  const up = regions.map((region) => -(minimize(minus, region)?.value ?? Number.NEGATIVE_INFINITY));
  return { min: Math.min(...down), max: Math.max(...up) };
}

const gainMax = 16;
const halvings = 20;

/**
 * Returns the range of the throughput of `after` divided by that of `before`, found by bisection.
 */
export function gainRange(regions: readonly Region[], before: Roles, after: Roles): Range {
  const some = (choices: readonly (readonly Constraint[])[]): boolean =>
    regions.some((region) =>
      choices.some((choice) => isFeasible(fittedTerms.length, [...region, ...choice])),
    );
  // A speedup is reachable if some role of `before` can take at least `gain` times as long as every
  // role of `after`. The test for the lower end is symmetric.
  const reaches = (gain: number): boolean =>
    some(before.map((role) => after.map((each) => atMost(each, gain, role, 1))));
  const staysUnder = (gain: number): boolean =>
    some(after.map((role) => before.map((each) => atMost(each, 1, role, gain))));
  return {
    min: bisect(0, gainMax, (gain) => !staysUnder(gain)),
    max: bisect(0, gainMax, reaches),
  };
}

/** Builds the constraint `a * time(role) <= b * time(other)`. */
function atMost(role: Roles[number], a: number, other: Roles[number], b: number): Constraint {
  const right = rowOf(other.work);
  return { row: rowOf(role.work).map((n, at) => a * n - b * (right[at] ?? 0)), bound: 0 };
}

/** Finds the point between `from` and `to` at which `holds` becomes false. */
function bisect(from: number, to: number, holds: (at: number) => boolean): number {
  let low = from;
  let high = to;
  for (let halving = 0; halving < halvings; halving++) {
    const middle = (low + high) / 2;
    if (holds(middle)) low = middle;
    else high = middle;
  }
  return (low + high) / 2;
}
