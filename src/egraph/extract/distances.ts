/**
 * The quickest way to shrink a large graph once an answer is known: a node is of no use if the cheapest way down to
 * it from a root and the cheapest way on to the leaves cost as much as that answer.
 */
import TinyQueue from 'tinyqueue';
import { at } from '../ints.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import type { ChoiceGraph, Users } from './choice-graph.ts';
import { valueAt } from './numbers.ts';

/** The costs of the nodes, infinite for those that no answer below `limit` has. */
export function costsBelow(graph: ChoiceGraph, users: Users, limit: number): Float64Array {
  const { classOf, costs, childStart, children } = graph;
  // Of several children only the dearest counts, since they may share all they need.
  const onward = cheapestTrees(graph, { users, sumShare: 0 }).treeCosts;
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

type Reached = { readonly distance: number; readonly id: number };

/** By class, what the nodes on the cheapest way from a root to it cost. */
function distancesFromRoots(graph: ChoiceGraph, onward: Float64Array, limit: number): Float64Array {
  const { nodeStart, childStart, children, costs, classCount } = graph;
  const distances = new Float64Array(classCount).fill(Number.POSITIVE_INFINITY);
  const queue = new TinyQueue<Reached>([], (a, b) => a.distance - b.distance || a.id - b.id);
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
