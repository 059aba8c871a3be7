/**
 * Enumerates solutions in order of cost (Lawler, "A Procedure for Computing the K Best Solutions to
 * Discrete Optimization Problems", 1972). Order the classes of a solution with parents first. Every
 * other solution first differs from it at exactly one class. This partitions the remaining
 * solutions into subspaces, which are solved separately.
 */
import TinyQueue from 'tinyqueue';
import { at } from '../../typed-arrays.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { checkSelection } from './selection.ts';
import { type Solution, type SolveOptions, solveByBranching } from './solve.ts';

export type FoundSolution = Extract<Solution, { readonly kind: 'found' }>;

/** A set of solutions, defined by forbidding some nodes, with the best one found in it. */
type Subspace = {
  readonly costs: Float64Array;
  readonly best: FoundSolution;
  readonly number: number;
};

/**
 * Yields distinct solutions by increasing cost. Two solutions differ if they select different nodes
 * for a class that both reach. The options apply to each subspace separately. `isOptimal` means
 * that no later solution can cost less.
 */
export function* rankedSolutions(
  graph: ChoiceGraph,
  options: SolveOptions = {},
): Generator<FoundSolution, void, void> {
  const subspaces = new TinyQueue<Subspace>(
    [],
    (a, b) => a.best.cost - b.best.cost || a.number - b.number,
  );
  let number = 0;
  const add = (costs: Float64Array): void => {
    const best = solveByBranching({ ...graph, costs }, options);
    if (best.kind === 'found') subspaces.push({ costs, best, number: number++ });
  };
  add(graph.costs);
  for (let subspace = subspaces.pop(); subspace !== undefined; subspace = subspaces.pop()) {
    const { best } = subspace;
    let { bound } = best;
    for (const other of subspaces.data) bound = Math.min(bound, other.best.bound);
    yield { ...best, bound, isOptimal: best.isOptimal && bound >= best.cost };
    const checked = checkSelection(graph, best.selection);
    if (checked.kind === 'invalid') return;
    const fixed = subspace.costs.slice();
    for (const id of checked.order.toReversed()) {
      const chosen = at(best.selection, id);
      const differing = fixed.slice();
      differing[chosen] = Number.POSITIVE_INFINITY;
      add(differing);
      for (let node = at(graph.nodeStart, id); node < at(graph.nodeStart, id + 1); node++) {
        if (node !== chosen) fixed[node] = Number.POSITIVE_INFINITY;
      }
    }
  }
}
