/**
 * Branch and bound for DAG extraction. Each subproblem is presolved, and then split into
 * independent components if possible. Otherwise the search branches on the nodes of one root class.
 * This is fast when presolving leaves little, as it usually does for e-graphs.
 */
import { groupBy } from '../../../base/collections.ts';
import { at } from '../../typed-arrays.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { allowedNodes, type ChoiceGraph } from './choice-graph.ts';
import { type CostedSelection, LocalSearch } from './local-search.ts';
import { presolve } from './presolve.ts';
import { checkSelection, type Selection, unchosen } from './selection.ts';

export type BranchResult = {
  /** The best solution found below the limit, if any. */
  readonly better: CostedSelection | undefined;
  /** A lower bound on the minimum of the optimal cost and the limit. */
  readonly bound: number;
};

/** Searches for the best solution that costs less than `limit`, until the budget runs out. */
export function branchAndBound(original: ChoiceGraph, limit: number, budget: Budget): BranchResult {
  const presolved = presolve(original, limit, budget);
  if (presolved.kind === 'closed') return { better: undefined, bound: limit };
  const { graph, offset, lift } = presolved;
  const inner = limit - offset;
  const found =
    graph.classCount === 0
      ? { better: { selection: new Int32Array(0), cost: 0 }, bound: 0 }
      : solvePresolved(graph, inner, budget);
  return {
    better: found.better && {
      selection: lift(found.better.selection),
      cost: found.better.cost + offset,
    },
    bound: Math.max(presolved.bound, found.bound + offset),
  };
}

function solvePresolved(graph: ChoiceGraph, limit: number, budget: Budget): BranchResult {
  const localSearch = new LocalSearch(graph, budget);
  const start = localSearch.improve(cheapestTrees(graph).selection);
  const better = start.cost < limit ? start : undefined;
  if (budget.isSpent) return { better, bound: 0 };
  const components = independentRoots(graph);
  return components.length > 1
    ? solveComponents(graph, components, start, limit, budget)
    : solveBranches(graph, better, limit, budget);
}

function solveBranches(
  graph: ChoiceGraph,
  incumbent: CostedSelection | undefined,
  limit: number,
  budget: Budget,
): BranchResult {
  let better = incumbent;
  let bound = Number.POSITIVE_INFINITY;
  for (const costs of branchesOf(graph)) {
    const found = branchAndBound({ ...graph, costs }, better?.cost ?? limit, budget);
    better = found.better ?? better;
    bound = Math.min(bound, found.bound);
  }
  return { better, bound: Math.min(bound, better?.cost ?? limit) };
}

/**
 * Returns the node costs of each branch. It picks the root with the fewest nodes, among those with
 * a choice, and each branch forbids all but one of them.
 */
function branchesOf(graph: ChoiceGraph): readonly Float64Array[] {
  let fewest: readonly number[] = [];
  for (const root of graph.roots) {
    const nodes = allowedNodes(graph, root);
    if (nodes.length > 1 && (fewest.length === 0 || nodes.length < fewest.length)) fewest = nodes;
  }
  return fewest.map((kept) => {
    const narrowed = graph.costs.slice();
    for (const node of fewest) if (node !== kept) narrowed[node] = Number.POSITIVE_INFINITY;
    return narrowed;
  });
}

/** Groups the roots into components that reach disjoint sets of classes. */
function independentRoots(graph: ChoiceGraph): readonly Int32Array[] {
  const { classCount, nodeStart, childStart, children, roots } = graph;
  const groupOf = new Int32Array(classCount).fill(-1);
  /** A union-find over the groups. */
  const parent: number[] = [];
  const find = (group: number): number => {
    let top = group;
    while (parent[top] !== top) top = parent[top] ?? top;
    return top;
  };
  for (const root of roots) {
    if (at(groupOf, root) >= 0) continue;
    const group = parent.length;
    parent.push(group);
    groupOf[root] = group;
    const stack = [root];
    for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
      const first = at(nodeStart, id);
      const end = at(nodeStart, id + 1);
      for (let edge = at(childStart, first); edge < at(childStart, end); edge++) {
        const child = at(children, edge);
        if (at(groupOf, child) < 0) {
          groupOf[child] = group;
          stack.push(child);
        } else parent[find(at(groupOf, child))] = find(group);
      }
    }
  }
  const groups = groupBy(roots, (root) => find(at(groupOf, root)));
  return [...groups.values()].map((members) => Int32Array.from(members));
}

/**
 * Solves each component, with the incumbent's cost for it as the limit, and combines the results.
 */
function solveComponents(
  graph: ChoiceGraph,
  components: readonly Int32Array[],
  incumbent: CostedSelection,
  limit: number,
  budget: Budget,
): BranchResult {
  const selection: Selection = incumbent.selection.slice();
  let cost = 0;
  let bound = 0;
  for (const roots of components) {
    const component = { ...graph, roots };
    const checked = checkSelection(component, incumbent.selection);
    const incumbentCost = checked.kind === 'valid' ? checked.cost : Number.POSITIVE_INFINITY;
    const found = branchAndBound(component, incumbentCost, budget);
    for (const [id, node] of found.better?.selection.entries() ?? []) {
      if (node !== unchosen) selection[id] = node;
    }
    cost += found.better?.cost ?? incumbentCost;
    bound += found.bound;
    if (bound >= limit) return { better: undefined, bound: limit };
  }
  return { better: cost < limit ? { selection, cost } : undefined, bound };
}
