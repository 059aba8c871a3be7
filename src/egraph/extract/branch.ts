/**
 * Branch and bound: what is left after presolving is split into parts that share nothing, or else at a wanted class,
 * one case for each of its nodes, and presolved again. Quick where little is left, which is the rule for e-graphs.
 */
import { groupBy } from '../../base/order.ts';
import { at } from '../ints.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { valueAt } from './numbers.ts';
import { presolve } from './presolve.ts';
import { type Priced, Refiner } from './refine.ts';
import { judgeSelection, type Selection, unchosen } from './selection.ts';

export type Branched = {
  /** The best answer below the limit, if one was found. */
  readonly better: Priced | undefined;
  /** No answer costs less than this or the limit. */
  readonly bound: number;
};

export function branch(given: ChoiceGraph, limit: number, budget: Budget): Branched {
  const open = presolve(given, limit, budget);
  if (open.kind === 'closed') return { better: undefined, bound: limit };
  const { graph, offset, lift } = open;
  const inner = limit - offset;
  const found =
    graph.classCount === 0
      ? { better: { selection: new Int32Array(0), cost: 0 }, bound: 0 }
      : decide(graph, inner, budget);
  return {
    better: found.better && {
      selection: lift(found.better.selection),
      cost: found.better.cost + offset,
    },
    bound: Math.max(open.bound, found.bound + offset),
  };
}

function decide(graph: ChoiceGraph, limit: number, budget: Budget): Branched {
  const refiner = new Refiner(graph, budget);
  const start = refiner.refine(cheapestTrees(graph).selection);
  const better = start.cost < limit ? start : undefined;
  if (budget.isSpent) return { better, bound: 0 };
  const parts = separateRoots(graph);
  return parts.length > 1
    ? solveParts(graph, parts, start, limit, budget)
    : solveCases(graph, better, limit, budget);
}

function solveCases(
  graph: ChoiceGraph,
  known: Priced | undefined,
  limit: number,
  budget: Budget,
): Branched {
  let better = known;
  let bound = Number.POSITIVE_INFINITY;
  for (const costs of casesOf(graph)) {
    const found = branch({ ...graph, costs }, better?.cost ?? limit, budget);
    better = found.better ?? better;
    bound = Math.min(bound, found.bound);
  }
  return { better, bound: Math.min(bound, better?.cost ?? limit) };
}

/** The costs of the nodes in each case: all but one node of the wanted class with fewest are forbidden. */
function casesOf({ nodeStart, roots, costs }: ChoiceGraph): readonly Float64Array[] {
  let fewest: readonly number[] = [];
  for (const root of roots) {
    const nodes: number[] = [];
    for (let node = at(nodeStart, root); node < at(nodeStart, root + 1); node++) {
      if (valueAt(costs, node) < Number.POSITIVE_INFINITY) nodes.push(node);
    }
    if (nodes.length > 1 && (fewest.length === 0 || nodes.length < fewest.length)) fewest = nodes;
  }
  return fewest.map((kept) => {
    const narrowed = costs.slice();
    for (const node of fewest) if (node !== kept) narrowed[node] = Number.POSITIVE_INFINITY;
    return narrowed;
  });
}

/** The roots in groups that reach no class in common. */
function separateRoots(graph: ChoiceGraph): readonly Int32Array[] {
  const { classCount, nodeStart, childStart, children, roots } = graph;
  const groupOf = new Int32Array(classCount).fill(-1);
  /** A group that met another belongs to it. */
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
      const [first, end] = [at(nodeStart, id), at(nodeStart, id + 1)];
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

/** Solves each part below what the known answer pays for it; together they are an answer. */
function solveParts(
  graph: ChoiceGraph,
  parts: readonly Int32Array[],
  known: Priced,
  limit: number,
  budget: Budget,
): Branched {
  const selection: Selection = known.selection.slice();
  let cost = 0;
  let bound = 0;
  for (const roots of parts) {
    const part = { ...graph, roots };
    const judged = judgeSelection(part, known.selection);
    const paid = judged.kind === 'valid' ? judged.cost : Number.POSITIVE_INFINITY;
    const found = branch(part, paid, budget);
    for (const [id, node] of found.better?.selection.entries() ?? []) {
      if (node !== unchosen) selection[id] = node;
    }
    cost += found.better?.cost ?? paid;
    bound += found.bound;
    if (bound >= limit) return { better: undefined, bound: limit };
  }
  return { better: cost < limit ? { selection, cost } : undefined, bound };
}
