/**
 * The answer whose busiest part has least to do: each node puts loads on several parts (machines, say), and the
 * greatest sum counts. A weighted mean of the sums is never more than the greatest, and is a cost like any other; so
 * weights that grow where there is most to do lead to good answers and to a bound.
 */
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { chooseByBranching, type ProveOptions } from './choose.ts';
import { valueAt } from './numbers.ts';
import { balanced, programOf } from './program.ts';
import { judgeSelection, type Selection } from './selection.ts';
import { solveProgram } from './solve-program.ts';

export type Balanced =
  | {
      readonly kind: 'found';
      readonly selection: Selection;
      /** What each part has to do. */
      readonly loads: readonly number[];
      /** The greatest of them. */
      readonly busiest: number;
      /** No answer has a busiest part with less to do. */
      readonly bound: number;
      readonly isOptimal: boolean;
    }
  | { readonly kind: 'none'; readonly roots: readonly number[] };

const roundsMax = 30;
const rounding = 1e-7;

/** By part, the load of each node, 0 or more; there is at least one part. The costs of the graph don't count. */
export async function chooseBalanced(
  graph: ChoiceGraph,
  loads: readonly Float64Array[],
  options: ProveOptions = {},
): Promise<Balanced> {
  const { isOver = () => false, stepsMax = 100_000_000 } = options;
  let weights: readonly number[] = loads.map(() => 1 / loads.length);
  let best: { readonly selection: Selection; readonly sums: readonly number[] } | undefined;
  let least = Number.POSITIVE_INFINITY;
  let bound = 0;
  const take = (selection: Selection): readonly number[] => {
    const sums = sumsOf(graph, loads, selection);
    const busiest = Math.max(...sums);
    if (busiest < least) {
      least = busiest;
      best = { selection, sums };
    }
    return sums;
  };
  const isOpen = (): boolean =>
    least === Number.POSITIVE_INFINITY || least > bound + rounding * least;
  for (let round = 0; round < roundsMax && isOpen(); round++) {
    const answer = chooseByBranching(
      { ...graph, costs: weighted(graph, loads, weights) },
      { ...options, stepsMax: stepsMax / roundsMax },
    );
    if (answer.kind === 'none') return answer;
    bound = Math.max(bound, answer.bound);
    weights = shifted(weights, take(answer.selection));
    if (isOver()) break;
  }
  if (isOpen() && !isOver()) {
    const solved = await solveProgram(graph, balanced(programOf(graph), loads), {
      limit: least,
      isOver,
      ...options.program,
    });
    if (solved.better !== undefined) take(solved.better);
    bound = Math.max(bound, solved.bound);
  }
  if (best === undefined) return { kind: 'none', roots: [...graph.roots] };
  const { selection, sums } = best;
  return {
    kind: 'found',
    selection,
    loads: sums,
    busiest: least,
    bound: isOpen() ? bound : least,
    isOptimal: !isOpen(),
  };
}

function weighted(
  { costs }: ChoiceGraph,
  loads: readonly Float64Array[],
  weights: readonly number[],
): Float64Array {
  return costs.map((cost, node) =>
    cost === Number.POSITIVE_INFINITY
      ? cost
      : loads.reduce((sum, load, part) => sum + valueAt(load, node) * (weights[part] ?? 0), 0),
  );
}

/** More weight to parts with more to do; the weights add up to 1. */
function shifted(weights: readonly number[], sums: readonly number[]): readonly number[] {
  const busiest = Math.max(...sums);
  if (busiest === 0) return weights;
  const grown = weights.map((weight, part) => weight * Math.exp((sums[part] ?? 0) / busiest - 1));
  const total = grown.reduce((sum, weight) => sum + weight, 0);
  return grown.map((weight) => weight / total);
}

function sumsOf(
  graph: ChoiceGraph,
  loads: readonly Float64Array[],
  selection: Selection,
): readonly number[] {
  const judged = judgeSelection(graph, selection);
  if (judged.kind === 'invalid') return loads.map(() => Number.POSITIVE_INFINITY);
  return loads.map((load) =>
    judged.order.reduce((sum, id) => sum + valueAt(load, at(selection, id)), 0),
  );
}
