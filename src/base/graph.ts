/**
 * Reachability and strongly connected components of directed graphs. A graph is given as a list of
 * nodes and a successor function. The algorithms are iterative, because a program with 10^5 clauses
 * can contain paths of that length.
 */

/** A strongly connected component. `cyclic` is false only for a single node without a self-loop. */
export interface StronglyConnectedComponent<N> {
  readonly nodes: readonly N[];
  readonly cyclic: boolean;
}

/**
 * Returns the strongly connected components in reverse topological order: successors come first
 * (Tarjan, "Depth-first search and linear graph algorithms", 1972).
 *
 * The result depends only on the order of `nodes` and `successors`. Successors that are not in
 * `nodes` are ignored.
 */
export function stronglyConnected<N>(
  nodes: readonly N[],
  successors: (node: N) => Iterable<N>,
): readonly StronglyConnectedComponent<N>[] {
  const search = newSearch(nodes, successors);
  for (let root = 0; root < nodes.length; root++) {
    if (search.order[root] === unvisited) visitFrom(search, root);
  }
  return search.components.map((members) => ({
    nodes: members.map((index) => nodes[index] as N),
    cyclic: members.length > 1 || members.some((i) => (search.edges[i] ?? []).includes(i)),
  }));
}

/** Maps each node to the nodes of its strongly connected component, including itself. */
export function componentsByNode<N>(
  nodes: readonly N[],
  successors: (node: N) => Iterable<N>,
): ReadonlyMap<N, readonly N[]> {
  const components = stronglyConnected(nodes, successors);
  return new Map(
    components.flatMap(({ nodes: members }) => members.map((node) => [node, members])),
  );
}

/** Returns `starts` and every node reachable from them, in breadth-first order. */
export function reachable<N>(
  starts: Iterable<N>,
  successors: (node: N) => Iterable<N>,
): ReadonlySet<N> {
  const seen = new Set(starts);
  for (const node of seen) for (const next of successors(node)) seen.add(next);
  return seen;
}

const unvisited = -1;

/** The state of Tarjan's algorithm. Nodes are represented by their indices. */
interface Search {
  readonly edges: readonly (readonly number[])[];
  /** The discovery index of each node, or `unvisited`. */
  readonly order: number[];
  /** The lowlink of each node. */
  readonly low: number[];
  readonly onStack: boolean[];
  readonly stack: number[];
  readonly components: (readonly number[])[];
  count: number;
}

function newSearch<N>(nodes: readonly N[], successors: (node: N) => Iterable<N>): Search {
  const indexOf = new Map(nodes.map((node, index) => [node, index]));
  const edges = nodes.map((node) => {
    const targets: number[] = [];
    for (const next of successors(node)) {
      const index = indexOf.get(next);
      if (index !== undefined) targets.push(index);
    }
    return targets;
  });
  return {
    edges,
    order: nodes.map(() => unvisited),
    low: nodes.map(() => unvisited),
    onStack: nodes.map(() => false),
    stack: [],
    components: [],
    count: 0,
  };
}

function enter(search: Search, node: number): void {
  search.order[node] = search.count;
  search.low[node] = search.count;
  search.count++;
  search.stack.push(node);
  search.onStack[node] = true;
}

function visitFrom(search: Search, root: number): void {
  const path: { readonly node: number; next: number }[] = [{ node: root, next: 0 }];
  enter(search, root);
  for (let frame = path.at(-1); frame !== undefined; frame = path.at(-1)) {
    const target = search.edges[frame.node]?.[frame.next];
    if (target === undefined) {
      path.pop();
      leave(search, frame.node, path.at(-1)?.node);
    } else {
      frame.next++;
      if (search.order[target] === unvisited) {
        enter(search, target);
        path.push({ node: target, next: 0 });
      } else if (search.onStack[target])
        updateLowlink(search, frame.node, search.order[target] ?? 0);
    }
  }
}

function leave(search: Search, node: number, parent: number | undefined): void {
  const low = search.low[node] ?? 0;
  if (low === search.order[node]) {
    const members: number[] = [];
    for (let member = search.stack.pop(); member !== undefined; member = search.stack.pop()) {
      search.onStack[member] = false;
      members.push(member);
      if (member === node) break;
    }
    search.components.push(members.reverse());
  }
  if (parent !== undefined) updateLowlink(search, parent, low);
}

function updateLowlink(search: Search, node: number, value: number): void {
  if (value < (search.low[node] ?? 0)) search.low[node] = value;
}
