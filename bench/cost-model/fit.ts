/**
 * Fits unit costs to published throughputs.
 *
 * A published throughput is rounded, so it only gives an interval, and all costs that satisfy every
 * interval fit the data equally well. The throughput of a plan is that of its busiest role. Fixing
 * the busiest role of each plan makes the constraints linear, so the feasible costs are a union of
 * a few polytopes.
 *
 * The fit picks the feasible point nearest to independently measured costs (`priorCosts`), in
 * Euclidean distance over fractions of a command's time. A term without a prior thus costs no more
 * than the data require, and terms that always occur together share their cost. `ranges.ts`
 * computes how far the other feasible points are.
 */

import { compareNumbers } from '../../src/base/order.ts';
import {
  mapWork,
  NO_WORK,
  timeOf,
  type Work,
  type WorkTerm,
  workTerms,
} from '../../src/optimizer/extract/cost-model.ts';
import { type Constraint, isFeasible, nearestTo } from './linear-program.ts';

/** Six data points cannot tell the surcharges from `stored` on from the cost of all facts. */
export const fittedTerms: readonly WorkTerm[] = workTerms.slice(0, workTerms.indexOf('stored'));

/** A published plan, with its throughput and the work of its roles. */
export interface PlanLoad {
  readonly name: string;
  /** The protocol that the plan implements. The first plan of each protocol is its base program. */
  readonly protocol: string;
  /** `fit` marks training data, and `check` a held-out plan. */
  readonly use: 'fit' | 'check';
  readonly machines: number;
  readonly commandsPerSecond: number;
  /**
   * The interval of commands per second that rounds to the published value. Null for a held-out
   * plan.
   */
  readonly between: readonly [number, number] | null;
  /** The work per command at the busiest process of each role. */
  readonly roles: readonly { readonly role: string; readonly work: Work }[];
}

/**
 * The polytope of feasible costs for one choice of busiest roles. The variables are microseconds
 * per unit, in the order of `fittedTerms`.
 */
export type Region = readonly Constraint[];

export interface Fit {
  readonly costs: Work;
  readonly regions: readonly Region[];
  /** The fraction by which the intervals had to be widened to become feasible. */
  readonly slack: number;
}

/**
 * Costs in microseconds, measured independently of the published data. On a small MultiPaxos over
 * TCP, CPU time was linear in the number of messages: 0.5 µs per send, and between 0 and 2 µs per
 * receive.
 */
const priorCosts: Work = { ...NO_WORK, receive: 1, send: 0.5 };

/** The first nonzero slack to try. It doubles until the intervals are feasible. */
const slackStep = 1 / 256;

/** Fits costs in microseconds to the plans whose `use` is `fit`. */
export function fitCosts(plans: readonly PlanLoad[]): Fit {
  const fitted = plans.filter((plan) => plan.use === 'fit');
  for (let slack = 0; ; slack = slack === 0 ? slackStep : slack * 2) {
    const regions = regionsOf(fitted, slack);
    const costs = nearestToPrior(regions, typicalShares(fitted));
    if (costs !== null) return { costs, regions, slack };
  }
}

export function busiestRole(
  plan: Pick<PlanLoad, 'roles'>,
  costs: Work,
): { role: string; microseconds: number } {
  return plan.roles
    .map(({ role, work }) => ({ role, microseconds: timeOf(work, costs) }))
    .reduce((most, each) => (each.microseconds > most.microseconds ? each : most));
}

/** Converts work to a coefficient vector in the order of `fittedTerms`. */
export function rowOf(work: Work): readonly number[] {
  return fittedTerms.map((term) => work[term]);
}

/** Returns one region for each feasible choice of busiest roles. */
function regionsOf(plans: readonly PlanLoad[], slack: number): readonly Region[] {
  const upperBounds = plans.flatMap((plan) =>
    plan.roles.map(({ work }) => ({ row: rowOf(work), bound: timesOf(plan, slack).longest })),
  );
  let regions: readonly Region[] = [upperBounds];
  for (const plan of plans) {
    const bound = -timesOf(plan, slack).shortest;
    const busiest = plan.roles.map(({ work }) => ({ row: rowOf(work).map((n) => -n), bound }));
    regions = regions
      .flatMap((region) => busiest.map((role) => [...region, role]))
      .filter((region) => isFeasible(fittedTerms.length, region));
  }
  return regions;
}

/** Returns the bounds on a plan's microseconds per command, widened by `slack`. */
function timesOf(plan: PlanLoad, slack: number): { shortest: number; longest: number } {
  const [least, most] = plan.between ?? [plan.commandsPerSecond, plan.commandsPerSecond];
  return { shortest: 1e6 / (most * (1 + slack)), longest: (1e6 / least) * (1 + slack) };
}

/**
 * Returns, for each term, the mean fraction of a command's time that a cost of 1 µs per unit would
 * account for.
 */
function typicalShares(plans: readonly PlanLoad[]): Work {
  return mapWork((term) => {
    const shares = plans.map((plan) => {
      const most = Math.max(...plan.roles.map(({ work }) => work[term]));
      return (most * plan.commandsPerSecond) / 1e6;
    });
    return shares.reduce((sum, share) => sum + share, 0) / plans.length;
  });
}

/**
 * Returns the feasible costs nearest to the prior, or null if there are no regions. A term that
 * occurs in no plan keeps its prior cost.
 */
function nearestToPrior(regions: readonly Region[], typical: Work): Work | null {
  const share = (term: WorkTerm): number => (typical[term] === 0 ? 1 : typical[term]);
  const target = fittedTerms.map((term) => priorCosts[term] * share(term));
  const best = regions
    .map((region) => {
      const scaled = region.map(({ row, bound }) => {
        return { row: row.map((n, at) => n / share(fittedTerms[at] ?? 'wake')), bound };
      });
      const shares = nearestTo(target, scaled);
      return {
        shares,
        distance: shares.reduce((sum, n, at) => sum + (n - (target[at] ?? 0)) ** 2, 0),
      };
    })
    .sort((a, b) => compareNumbers(a.distance, b.distance))[0];
  if (best === undefined) return null;
  return mapWork((term) => (best.shares[fittedTerms.indexOf(term)] ?? 0) / share(term));
}
