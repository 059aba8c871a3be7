/**
 * Min-max extraction: each node puts a load on several resources, such as machines, and the goal is
 * to minimize the largest total load.
 *
 * A weighted mean of the totals is an ordinary additive cost and never exceeds their maximum, so
 * its optimum is a lower bound (a Lagrangian relaxation). Multiplicative updates shift the weights
 * towards the most loaded resources. An ILP closes any remaining gap.
 */
import { sum } from '../../../base/collections.ts';
import { at, valueAt } from '../../typed-arrays.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { buildIlp, withMinMaxObjective } from './ilp.ts';
import { ilpUnit, solveIlp } from './ilp-solver.ts';
import { checkSelection, type Selection } from './selection.ts';
import { type ExactOptions, solveByBranching } from './solve.ts';

export type MinMaxSolution =
  | {
      readonly kind: 'found';
      readonly selection: Selection;
      /** The total load on each resource. */
      readonly loads: readonly number[];
      /** The largest of `loads`. */
      readonly maxLoad: number;
      /** A lower bound on the `maxLoad` of any solution. */
      readonly bound: number;
      readonly isOptimal: boolean;
    }
  | { readonly kind: 'none'; readonly roots: readonly number[] };

const roundsMax = 30;
const tolerance = 1e-7;

/**
 * Minimizes the largest load. `loads[resource][node]` must be non-negative, and there must be at
 * least one resource. The graph's costs are ignored, except that an infinite cost forbids a node.
 */
export async function solveMinMax(
  graph: ChoiceGraph,
  loads: readonly Float64Array[],
  options: ExactOptions = {},
): Promise<MinMaxSolution> {
  const { shouldStop = () => false, stepsMax = 100_000_000 } = options;
  let weights: readonly number[] = loads.map(() => 1 / loads.length);
  let best: { readonly selection: Selection; readonly sums: readonly number[] } | undefined;
  let least = Number.POSITIVE_INFINITY;
  let bound = 0;
  const consider = (selection: Selection): readonly number[] => {
    const sums = totalLoads(graph, loads, selection);
    const maxLoad = Math.max(...sums);
    if (maxLoad < least) {
      least = maxLoad;
      best = { selection, sums };
    }
    return sums;
  };
  const hasGap = (): boolean =>
    least === Number.POSITIVE_INFINITY || least > bound + tolerance * least;
  for (let round = 0; round < roundsMax && hasGap(); round++) {
    const solution = solveByBranching(
      { ...graph, costs: weightedCosts(graph, loads, weights) },
      { ...options, stepsMax: stepsMax / roundsMax },
    );
    if (solution.kind === 'none') return solution;
    bound = Math.max(bound, solution.bound);
    weights = updateWeights(weights, consider(solution.selection));
    if (shouldStop()) break;
  }
  if (hasGap() && !shouldStop()) {
    const unit = ilpUnit(least);
    const scaled = loads.map((load) => load.map((amount) => amount / unit));
    const solved = await solveIlp(graph, withMinMaxObjective(buildIlp(graph), scaled), {
      limit: least / unit,
      shouldStop,
      ...options.ilp,
    });
    if (solved.better !== undefined) consider(solved.better);
    bound = Math.max(bound, solved.bound * unit);
  }
  if (best === undefined) return { kind: 'none', roots: [...graph.roots] };
  const { selection, sums } = best;
  return {
    kind: 'found',
    selection,
    loads: sums,
    maxLoad: least,
    bound: hasGap() ? bound : least,
    isOptimal: !hasGap(),
  };
}

function weightedCosts(
  { costs }: ChoiceGraph,
  loads: readonly Float64Array[],
  weights: readonly number[],
): Float64Array {
  return costs.map((cost, node) => {
    if (cost === Number.POSITIVE_INFINITY) return cost;
    let total = 0;
    for (const [resource, load] of loads.entries())
      total += valueAt(load, node) * (weights[resource] ?? 0);
    return total;
  });
}

/** Shifts weight towards the more loaded resources, and normalizes the sum to 1. */
function updateWeights(weights: readonly number[], sums: readonly number[]): readonly number[] {
  const maxLoad = Math.max(...sums);
  if (maxLoad === 0) return weights;
  const grown = weights.map(
    (weight, resource) => weight * Math.exp((sums[resource] ?? 0) / maxLoad - 1),
  );
  const total = sum(grown);
  return grown.map((weight) => weight / total);
}

function totalLoads(
  graph: ChoiceGraph,
  loads: readonly Float64Array[],
  selection: Selection,
): readonly number[] {
  const checked = checkSelection(graph, selection);
  if (checked.kind === 'invalid') return loads.map(() => Number.POSITIVE_INFINITY);
  return loads.map((load) => sum(checked.order.map((id) => valueAt(load, at(selection, id)))));
}
