/**
 * Computes the cheapest tree of each class (Knuth, "A Generalization of Dijkstra's Algorithm",
 * 1977). Classes are finalized in order of cost, so the chosen nodes never form a cycle, even with
 * zero costs.
 */
import TinyQueue from 'tinyqueue';
import { at, valueAt } from '../../typed-arrays.ts';
import { type ChoiceGraph, type Parents, parentsOf } from './choice-graph.ts';
import { type Selection, unchosen } from './selection.ts';

export type CheapestTrees = {
  /** The root node of each class's cheapest tree, or -1 if the class has no finite term. */
  readonly selection: Selection;
  /**
   * The cost of each class's cheapest tree, or infinity if the class has no finite term. A cost
   * that would overflow is `Number.MAX_VALUE`.
   */
  readonly treeCosts: Float64Array;
};

export type TreeOptions = {
  /** Non-negative node costs that replace those of the graph. */
  readonly costs?: Float64Array;
  /**
   * The weight of all children but the most expensive. The default, 1, charges their sum, which is
   * exact for trees. 0 charges their maximum, which suits children that share nearly everything.
   */
  readonly childWeight?: number;
  readonly parents?: Parents;
  /** Classes that are already paid for. They keep the given node and cost nothing. */
  readonly paid?: Selection;
};

/** The roots without a finite term: every choice leads to a cycle or a forbidden node. */
export function rootsWithoutTerm(graph: ChoiceGraph): readonly number[] {
  const { selection } = cheapestTrees(graph);
  return [...graph.roots].filter((root) => at(selection, root) === unchosen);
}

type QueueEntry = { readonly cost: number; readonly node: number };

export function cheapestTrees(graph: ChoiceGraph, options: TreeOptions = {}): CheapestTrees {
  const { childStart, classOf } = graph;
  const { costs = graph.costs, childWeight = 1, parents = parentsOf(graph) } = options;
  const nodeCount = classOf.length;
  const treeCosts = new Float64Array(graph.classCount).fill(Number.POSITIVE_INFINITY);
  const selection = new Int32Array(graph.classCount).fill(unchosen);
  const missing = new Int32Array(nodeCount);
  const sums = costs.slice();
  const queue = new TinyQueue<QueueEntry>([], (a, b) => a.cost - b.cost || a.node - b.node);
  const reach = (node: number): void => {
    if (valueAt(costs, node) === Number.POSITIVE_INFINITY) return;
    // Tree costs grow exponentially with the depth of sharing. An overflow must not forbid a node.
    const cost = Math.min(valueAt(sums, node), Number.MAX_VALUE);
    // Requeue a class only at a lower cost. Its first entry to leave the queue is the cheapest.
    if (cost >= valueAt(treeCosts, at(classOf, node))) return;
    treeCosts[at(classOf, node)] = cost;
    queue.push({ cost, node });
  };
  for (const node of options.paid ?? []) {
    if (node === unchosen) continue;
    treeCosts[at(classOf, node)] = 0;
    queue.push({ cost: 0, node });
  }
  for (let node = 0; node < nodeCount; node++) {
    missing[node] = at(childStart, node + 1) - at(childStart, node);
    if (missing[node] === 0) reach(node);
  }
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    const id = at(classOf, next.node);
    if (at(selection, id) !== unchosen) continue;
    selection[id] = next.node;
    for (let use = at(parents.start, id); use < at(parents.start, id + 1); use++) {
      const parent = at(parents.nodes, use);
      const left = at(missing, parent) - 1;
      missing[parent] = left;
      // Children finish in order of cost, so the last is the most expensive and counts in full.
      const weight = left === 0 ? 1 : childWeight;
      sums[parent] = valueAt(sums, parent) + weight * next.cost;
      if (left === 0 && at(selection, at(classOf, parent)) === unchosen) reach(parent);
    }
  }
  return { selection, treeCosts };
}
