/**
 * The heuristic stage of DAG extraction. It improves the cheapest tree by local search, and
 * presolves with that cost as the limit. On the remaining graph it tries a portfolio of starting
 * solutions, and runs iterated local search from the best.
 */
import { Prng } from '../../../base/prng.ts';
import { at, valueAt } from '../../typed-arrays.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, parentsOf } from './choice-graph.ts';
import { lagrangianBound } from './lagrangian.ts';
import { type CostedSelection, LocalSearch } from './local-search.ts';
import { presolve, type Subproblem } from './presolve.ts';
import { checkSelection, type Selection } from './selection.ts';

export type SearchResult = {
  readonly best: CostedSelection;
  /** A lower bound on the optimal cost. */
  readonly bound: number;
  /** The subproblem that may contain a better solution, or `undefined` if `best` is optimal. */
  readonly remaining: Subproblem | undefined;
};

/** Runs the heuristic search. Every root must have a finite term. */
export function searchHeuristically(
  graph: ChoiceGraph,
  budget: Budget,
  seed: number,
): SearchResult {
  const localSearch = new LocalSearch(graph, budget);
  const first = localSearch.improve(cheapestTrees(graph).selection);
  const presolved = presolve(graph, first.cost, budget);
  if (presolved.kind === 'closed') return { best: first, bound: first.cost, remaining: undefined };
  const start = bestStart(presolved.graph, first.cost - presolved.offset, budget);
  const found = iteratedLocalSearch(presolved, start, budget, Prng.fromSeed(seed));
  const cost = found.cost + presolved.offset;
  const best = cost < first.cost ? { selection: presolved.lift(found.selection), cost } : first;
  if (presolved.bound >= best.cost) return { best, bound: best.cost, remaining: undefined };
  return { best, bound: presolved.bound, remaining: presolved };
}

/** The values of `TreeOptions.childWeight` that give the starting solutions. */
const childWeights = [1, 0.5, 0.1, 0];
const iterationsMax = 200;

function bestStart(graph: ChoiceGraph, target: number, budget: Budget): CostedSelection {
  const parents = parentsOf(graph);
  const localSearch = new LocalSearch(graph, budget);
  const starts = function* (): Iterable<Selection> {
    for (const childWeight of childWeights)
      yield cheapestTrees(graph, { parents, childWeight }).selection;
    // Where classes are shared, reduced costs are a better guide than plain costs.
    const { reducedCosts } = lagrangianBound(graph, { target, iterationsMax });
    const costs = reducedCosts.map((extra, node) => extra + valueAt(graph.costs, node) / 100);
    yield cheapestTrees(graph, { parents, costs }).selection;
  };
  let best: CostedSelection | undefined;
  for (const start of starts()) {
    const found = localSearch.improve(start);
    if (best === undefined || found.cost < best.cost) best = found;
    if (budget.isSpent) break;
  }
  return best ?? { selection: new Int32Array(0), cost: 0 };
}

/** The search ends after this many consecutive perturbations per class without improvement. */
const failuresPerClass = 10;

/**
 * Iterated local search. Each round forces a random node in a random class of the solution, and
 * improves the result with that class fixed and then with all classes free.
 */
function iteratedLocalSearch(
  { graph, offset, bound }: Subproblem,
  start: CostedSelection,
  budget: Budget,
  prng: Prng,
): CostedSelection {
  const { nodeStart, classCount } = graph;
  const localSearch = new LocalSearch(graph, budget);
  let best = start;
  let current = start;
  for (let failures = 0; failures < failuresPerClass * classCount && !budget.isSpent; failures++) {
    if (best.cost + offset <= bound) break;
    const checked = checkSelection(graph, current.selection);
    if (checked.kind === 'invalid') break;
    const id = prng.pick(checked.order);
    const first = at(nodeStart, id);
    const node = first + prng.below(at(nodeStart, id + 1) - first);
    const forced = localSearch.withNode(current.selection, id, node);
    if (forced === undefined) continue;
    const found = localSearch.improve(localSearch.improve(forced, id).selection);
    if (found.cost <= current.cost) current = found;
    if (found.cost < best.cost) {
      best = found;
      failures = 0;
    }
  }
  return best;
}
