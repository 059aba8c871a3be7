/**
 * Presolving for DAG extraction. Given the cost of a known solution, it prunes the nodes that
 * cannot occur in a better one and applies the reductions of reduce.ts, repeating until nothing
 * changes.
 */
import TinyQueue from 'tinyqueue';
import { at, valueAt } from '../../typed-arrays.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees, rootsWithoutTerm } from './cheapest-trees.ts';
import { allowedNodes, type ChoiceGraph, type Parents, parentsOf } from './choice-graph.ts';
import { lagrangianBound } from './lagrangian.ts';
import { type ClassSets, hasBit, necessaryClasses } from './necessary-classes.ts';
import { type Reduced, reduce } from './reduce.ts';
import type { Selection } from './selection.ts';

export type Presolved =
  /** No solution costs less than the limit. */
  { readonly kind: 'closed' } | Subproblem;

export type Subproblem = Reduced & {
  readonly kind: 'open';
  /** A lower bound on the minimum of the optimal cost and the limit. */
  readonly bound: number;
};

const roundsMax = 20;

/** Shrinks a graph. Solutions that cost `limit` or more may be lost. */
export function presolve(original: ChoiceGraph, limit: number, budget: Budget): Presolved {
  let graph: ChoiceGraph = {
    ...original,
    costs: pruneByDistance(original, parentsOf(original), limit),
  };
  let offset = 0;
  let bound = 0;
  const lifts: ((selection: Selection) => Selection)[] = [];
  for (let round = 0; round < roundsMax; round++) {
    if (rootsWithoutTerm(graph).length > 0) return { kind: 'closed' };
    budget.spend(graph.children.length * 4);
    const reduced = reduce(graph);
    lifts.push(reduced.lift);
    offset += reduced.offset;
    bound = Math.max(bound, offset);
    if (bound >= limit) return { kind: 'closed' };
    graph = reduced.graph;
    if (graph.classCount === 0 || budget.isSpent) break;
    const tightened = tighten(graph, limit - offset, budget);
    bound = Math.max(bound, offset + tightened.bound);
    if (bound >= limit) return { kind: 'closed' };
    if (!tightened.hasChanged) break;
    graph = tightened.graph;
  }
  const lift = (selection: Selection): Selection =>
    lifts.reduceRight((lifted, next) => next(lifted), selection);
  return { kind: 'open', graph, offset, bound, lift };
}

/**
 * Returns the node costs with infinity for each node that is too expensive for a solution below
 * `limit`. A node's lower bound is the shortest path from a root to it, plus its cost, plus a lower
 * bound for its children. This is the fastest way to shrink a large graph.
 */
function pruneByDistance(graph: ChoiceGraph, parents: Parents, limit: number): Float64Array {
  const { classOf, costs, childStart, children } = graph;
  // Only the most expensive child counts, because the children may share everything.
  const onward = cheapestTrees(graph, { parents, childWeight: 0 }).treeCosts;
  const above = distancesFromRoots(graph, onward, limit);
  return costs.map((cost, node) => {
    let below = 0;
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      below = Math.max(below, valueAt(onward, at(children, edge)));
    }
    const least = valueAt(above, at(classOf, node)) + cost + below;
    return least < limit ? cost : Number.POSITIVE_INFINITY;
  });
}

type QueueEntry = { readonly distance: number; readonly id: number };

/** Dijkstra's algorithm: for each class, the cost of the nodes on the cheapest path from a root. */
function distancesFromRoots(graph: ChoiceGraph, onward: Float64Array, limit: number): Float64Array {
  const { nodeStart, childStart, children, costs, classCount } = graph;
  const distances = new Float64Array(classCount).fill(Number.POSITIVE_INFINITY);
  const queue = new TinyQueue<QueueEntry>([], (a, b) => a.distance - b.distance || a.id - b.id);
  const reach = (id: number, distance: number): void => {
    if (distance >= valueAt(distances, id) || distance + valueAt(onward, id) >= limit) return;
    distances[id] = distance;
    queue.push({ distance, id });
  };
  for (const root of graph.roots) reach(root, 0);
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    if (next.distance > valueAt(distances, next.id)) continue;
    for (let node = at(nodeStart, next.id); node < at(nodeStart, next.id + 1); node++) {
      const distance = next.distance + valueAt(costs, node);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        reach(at(children, edge), distance);
      }
    }
  }
  return distances;
}

type Tightened = {
  readonly graph: ChoiceGraph;
  /** A lower bound on the optimal cost. */
  readonly bound: number;
  readonly hasChanged: boolean;
};

const iterationsMax = 200;

/**
 * Prunes by necessary classes and by Lagrangian reduced costs. Pruned nodes get an infinite cost,
 * and classes that occur in every solution become roots. Solutions that cost `limit` or more may be
 * lost.
 */
function tighten(original: ChoiceGraph, limit: number, budget: Budget): Tightened {
  const sets = necessaryClasses(original, budget);
  const pruned = sets === undefined ? original : pruneByNecessaryClasses(original, sets, limit);
  const bound = sets === undefined ? 0 : rootsLowerBound(pruned);
  if (!Number.isFinite(limit)) return tightened(original, pruned, bound);
  const relaxation = lagrangianBound(pruned, { target: limit, iterationsMax });
  budget.spend(original.children.length * iterationsMax);
  const costs = pruned.costs.map((cost, node) =>
    relaxation.bound + valueAt(relaxation.reducedCosts, node) >= limit
      ? Number.POSITIVE_INFINITY
      : cost,
  );
  return tightened(original, { ...pruned, costs }, Math.max(bound, relaxation.bound));
}

function tightened(original: ChoiceGraph, graph: ChoiceGraph, bound: number): Tightened {
  const hasChanged =
    graph.roots.length > original.roots.length ||
    graph.costs.some((cost, node) => cost !== valueAt(original.costs, node));
  return { graph, bound, hasChanged };
}

/** A lower bound: the sum of each root's cheapest node. */
function rootsLowerBound(graph: ChoiceGraph): number {
  const least = leastCosts(graph);
  return graph.roots.reduce((sum, root) => sum + valueAt(least, root), 0);
}

function leastCosts({ classCount, classOf, costs }: ChoiceGraph): Float64Array {
  const least = new Float64Array(classCount).fill(Number.POSITIVE_INFINITY);
  for (let node = 0; node < classOf.length; node++) {
    const id = at(classOf, node);
    least[id] = Math.min(valueAt(least, id), valueAt(costs, node));
  }
  return least;
}

/**
 * Forbids a node in any of three cases:
 *
 * - Its children necessarily contain its own class.
 * - They necessarily contain all children of a sibling that costs no more.
 * - Their necessary classes, together with those of the roots, already reach the limit.
 */
function pruneByNecessaryClasses(
  original: ChoiceGraph,
  sets: ClassSets,
  limit: number,
): ChoiceGraph {
  const { classCount, childStart, children } = original;
  const forced = new Int32Array(sets.width);
  for (const root of original.roots) sets.addTo(forced, root);
  const all = Int32Array.from({ length: classCount }, (_, id) => id);
  const roots = all.filter((id) => hasBit(forced, id));
  const costs = original.costs.slice();
  const least = leastCosts(original);
  const isForced = new Uint8Array(classCount);
  for (const root of roots) isForced[root] = 1;
  const forcedCost = roots.reduce((sum, root) => sum + valueAt(least, root), 0);
  /** The necessary classes of the children of the node that is being tested. */
  const contents = new Int32Array(sets.width);
  const isCoveredBy = (other: number): boolean => {
    for (let edge = at(childStart, other); edge < at(childStart, other + 1); edge++) {
      if (!hasBit(contents, at(children, edge))) return false;
    }
    return true;
  };
  for (let id = 0; id < classCount; id++) {
    const nodes = allowedNodes(original, id);
    nodes.sort((a, b) => valueAt(costs, a) - valueAt(costs, b));
    const kept: number[] = [];
    for (const node of nodes) {
      sets.unionOfChildren(node, contents);
      // `forcedCost` already includes the cheapest node of a forced class.
      const extraCost = valueAt(costs, node) - (isForced[id] === 1 ? valueAt(least, id) : 0);
      const slack = limit - forcedCost - extraCost;
      const isUseless =
        hasBit(contents, id) ||
        kept.some(isCoveredBy) ||
        additionalCost(contents, isForced, least, slack) >= slack;
      if (isUseless) costs[node] = Number.POSITIVE_INFINITY;
      else kept.push(node);
    }
  }
  return { ...original, roots, costs };
}

/**
 * Sums the cheapest nodes of the classes in `set` that are not in every solution. Stops early once
 * the sum reaches `enough`.
 */
function additionalCost(
  set: Int32Array,
  isForced: Uint8Array,
  least: Float64Array,
  enough: number,
): number {
  let cost = 0;
  for (let word = 0; word < set.length && cost < enough; word++) {
    for (let rest = at(set, word); rest !== 0; ) {
      const bit = 31 - Math.clz32(rest);
      rest ^= 1 << bit;
      const id = word * 32 + bit;
      if (isForced[id] === 0) cost += valueAt(least, id);
    }
  }
  return cost;
}
