/**
 * The cheapest tree of each class (Knuth 1977, a generalization of Dijkstra's algorithm): classes are finished
 * in order of their cost, so that the nodes chosen never form a cycle, also where some are free.
 */
import TinyQueue from 'tinyqueue';
import { at } from '../ints.ts';
import { type ChoiceGraph, type Users, usersOf } from './choice-graph.ts';
import { valueAt } from './numbers.ts';
import { type Selection, unchosen } from './selection.ts';

export type CheapestTrees = {
  /** By class; -1 where no finite term exists. */
  readonly selection: Selection;
  /** By class; infinite where no finite term exists. */
  readonly treeCosts: Float64Array;
};

export type TreeOptions = {
  /** By node, in place of the costs of the graph; at least 0. */
  readonly costs?: Float64Array;
  /**
   * What a node pays for its children, between 0, the dearest child alone, and 1, their sum. The first suits
   * graphs in which children share nearly everything, the second trees.
   */
  readonly sumShare?: number;
  readonly users?: Users;
  /** Classes that are paid already: they keep the node given here and cost nothing. */
  readonly paid?: Selection;
};

/** Roots that need themselves, whatever is chosen, or only nodes that can't be chosen. */
export function rootsWithoutTerm(graph: ChoiceGraph): readonly number[] {
  const { selection } = cheapestTrees(graph);
  return [...graph.roots].filter((root) => at(selection, root) === unchosen);
}

type Reached = { readonly cost: number; readonly node: number };

export function cheapestTrees(graph: ChoiceGraph, options: TreeOptions = {}): CheapestTrees {
  const { childStart, classOf } = graph;
  const { costs = graph.costs, sumShare = 1, users = usersOf(graph) } = options;
  const nodeCount = classOf.length;
  const treeCosts = new Float64Array(graph.classCount).fill(Number.POSITIVE_INFINITY);
  const selection = new Int32Array(graph.classCount).fill(unchosen);
  const missing = new Int32Array(nodeCount);
  const sums = costs.slice();
  const queue = new TinyQueue<Reached>([], (a, b) => a.cost - b.cost || a.node - b.node);
  const reach = (node: number): void => {
    const cost = valueAt(sums, node);
    // A class is only queued again for less; its first finished entry is the cheapest.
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
    for (let use = at(users.start, id); use < at(users.start, id + 1); use++) {
      const user = at(users.nodes, use);
      const left = at(missing, user) - 1;
      missing[user] = left;
      // Children finish in order of cost: the last one is the dearest and counts whole.
      const share = left === 0 ? 1 : sumShare;
      sums[user] = valueAt(sums, user) + share * next.cost;
      if (left === 0 && at(selection, at(classOf, user)) === unchosen) reach(user);
    }
  }
  return { selection, treeCosts };
}
