/**
 * Reductions that shrink a choice graph while preserving its optimal DAG cost:
 *
 * - Nodes that are in no finite term, and unreachable classes, are removed.
 * - A node is removed if a sibling costs no more and has no additional children.
 * - A class with a single parent is inlined into it, with one copy of the parent per node.
 * - A class with a single zero-cost node is replaced by that node's children.
 * - A root is paid for in any case, so edges to it are dropped unless they could close a cycle. If
 *   it has a single node, that node's children become roots.
 */

import { invariant } from '../../../base/assert.ts';
import { stronglyConnected } from '../../../base/graph.ts';
import { at, valueAt } from '../../typed-arrays.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type Selection, unchosen } from './selection.ts';

/** The original nodes that a merged node stands for, as a binary tree for constant-time joins. */
type Origins = number | readonly [Origins, Origins];

type MutableNode = {
  readonly owner: MutableClass;
  readonly cost: number;
  /** Distinct and sorted by id. */
  readonly children: readonly MutableClass[];
  readonly origins: Origins;
};

type MutableClass = {
  readonly id: number;
  readonly nodes: Set<MutableNode>;
  readonly parents: Set<MutableNode>;
  isRoot: boolean;
  /** The index of the strongly connected component. */
  component: number;
  isQueued: boolean;
};

/** A mutable choice graph with edges in both directions, and a worklist of changed classes. */
class MutableGraph {
  readonly classes: readonly MutableClass[];
  #changed: MutableClass[] = [];

  /** Copies the reachable nodes that can be in a finite term. Every root must have such a term. */
  constructor(graph: ChoiceGraph) {
    const { nodeStart, childStart, children, costs } = graph;
    this.classes = Array.from({ length: graph.classCount }, (_, id) => ({
      id,
      nodes: new Set<MutableNode>(),
      parents: new Set<MutableNode>(),
      isRoot: false,
      component: id,
      isQueued: false,
    }));
    const { selection } = cheapestTrees(graph);
    const reached = new Set(graph.roots);
    for (const id of reached) {
      const owner = this.at(id);
      for (let node = at(nodeStart, id); node < at(nodeStart, id + 1); node++) {
        const cost = valueAt(costs, node);
        let isPossible = cost < Number.POSITIVE_INFINITY;
        const childClasses: MutableClass[] = [];
        for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
          const child = at(children, edge);
          isPossible &&= child !== id && at(selection, child) !== unchosen;
          childClasses.push(this.at(child));
        }
        if (!isPossible) continue;
        for (const { id: child } of childClasses) reached.add(child);
        this.add({ owner, cost, children: distinctById(childClasses), origins: node });
      }
      this.touch(owner);
    }
    for (const root of graph.roots) this.at(root).isRoot = true;
  }

  at(id: number): MutableClass {
    const eclass = this.classes[id];
    invariant(eclass !== undefined, 'the class exists');
    return eclass;
  }

  /** Adds a node, unless it is its own class's parent and therefore in no finite term. */
  add(node: MutableNode): void {
    if (node.children.includes(node.owner)) return;
    node.owner.nodes.add(node);
    for (const child of node.children) child.parents.add(node);
    this.touch(node.owner);
  }

  remove(node: MutableNode): void {
    node.owner.nodes.delete(node);
    this.touch(node.owner);
    for (const child of node.children) {
      child.parents.delete(node);
      this.touch(child);
    }
  }

  touch(eclass: MutableClass): void {
    if (eclass.isQueued) return;
    eclass.isQueued = true;
    this.#changed.push(eclass);
  }

  nextChanged(): MutableClass | undefined {
    const eclass = this.#changed.pop();
    if (eclass !== undefined) eclass.isQueued = false;
    return eclass;
  }
}

function distinctById(classes: readonly MutableClass[]): readonly MutableClass[] {
  if (classes.length < 2) return classes;
  return [...new Set(classes)].sort((a, b) => a.id - b.id);
}

export type Reduced = {
  readonly graph: ChoiceGraph;
  /** The cost of the forced nodes, to be added to every solution of the reduced graph. */
  readonly offset: number;
  /** Maps a solution of the reduced graph to one of the original graph. */
  readonly lift: (selection: Selection) => Selection;
};

/** Inlining is skipped if copying nodes would add more edges than this. */
const edgesAddedMax = 32;
const roundsMax = 10;

/** Applies the reductions. Every root must have a finite term. */
export function reduce(original: ChoiceGraph): Reduced {
  const graph = new MutableGraph(original);
  const forced: MutableNode[] = [];
  for (let round = 0; round < roundsMax; round++) {
    assignComponents(graph);
    const changed: MutableClass[] = [];
    for (let eclass = graph.nextChanged(); eclass; eclass = graph.nextChanged())
      changed.push(eclass);
    if (changed.length === 0) break;
    for (const eclass of changed) removeDominated(graph, eclass);
    for (const eclass of changed) graph.touch(eclass);
    for (let eclass = graph.nextChanged(); eclass; eclass = graph.nextChanged()) {
      const sole = simplify(graph, eclass);
      if (sole !== undefined) forced.push(sole);
    }
  }
  return pack(original, graph, forced);
}

function assignComponents({ classes }: MutableGraph): void {
  const successors = function* ({ nodes }: MutableClass): Iterable<MutableClass> {
    for (const { children } of nodes) yield* children;
  };
  const used = classes.filter(({ nodes }) => nodes.size > 0);
  for (const [number, { nodes }] of stronglyConnected(used, successors).entries()) {
    for (const eclass of nodes) eclass.component = number;
  }
}

/** Applies one reduction to a class. Returns a node if it is forced and has been removed. */
function simplify(graph: MutableGraph, eclass: MutableClass): MutableNode | undefined {
  const { nodes, parents } = eclass;
  if (eclass.isRoot) return simplifyRoot(graph, eclass);
  if (parents.size === 0) {
    for (const node of [...nodes]) graph.remove(node);
    return undefined;
  }
  const [node] = nodes;
  const [parent] = parents;
  if (node === undefined || parent === undefined) return undefined;
  const hasOneParent = parents.size === 1;
  const isFreeForwarder = nodes.size === 1 && node.cost === 0;
  const edgesAdded = hasOneParent
    ? (nodes.size - 1) * (parent.children.length - 1)
    : (parents.size - 1) * (node.children.length - 1);
  if ((hasOneParent || isFreeForwarder) && edgesAdded <= edgesAddedMax) inline(graph, eclass);
  return undefined;
}

function simplifyRoot(graph: MutableGraph, eclass: MutableClass): MutableNode | undefined {
  for (const parent of [...eclass.parents]) {
    if (parent.owner.component === eclass.component) continue;
    graph.remove(parent);
    graph.add({ ...parent, children: parent.children.filter((child) => child !== eclass) });
  }
  const [sole, second] = eclass.nodes;
  if (sole === undefined || second !== undefined) return undefined;
  for (const child of sole.children) {
    if (child.isRoot) continue;
    child.isRoot = true;
    graph.touch(child);
  }
  if (eclass.parents.size > 0) return undefined;
  eclass.isRoot = false;
  graph.remove(sole);
  return sole;
}

/** Inlines the nodes of a class into each of its parents. */
function inline(graph: MutableGraph, eclass: MutableClass): void {
  const nodes = [...eclass.nodes];
  for (const parent of [...eclass.parents]) {
    graph.remove(parent);
    const others = parent.children.filter((child) => child !== eclass);
    for (const { cost, children, origins } of nodes) {
      graph.add({
        owner: parent.owner,
        cost: parent.cost + cost,
        children: distinctById([...others, ...children]),
        origins: [parent.origins, origins],
      });
    }
  }
  for (const node of nodes) graph.remove(node);
}

function pack(
  original: ChoiceGraph,
  { classes }: MutableGraph,
  forced: readonly MutableNode[],
): Reduced {
  const used = classes.filter(({ nodes }) => nodes.size > 0);
  const numberOf = new Map(used.map((eclass, number) => [eclass, number]));
  const nodes = used.flatMap((eclass) => [...eclass.nodes]);
  const childStart = new Int32Array(nodes.length + 1);
  for (const [node, { children }] of nodes.entries()) {
    childStart[node + 1] = at(childStart, node) + children.length;
  }
  const nodeStart = new Int32Array(used.length + 1);
  for (const [id, eclass] of used.entries())
    nodeStart[id + 1] = at(nodeStart, id) + eclass.nodes.size;
  const numbersOf = (some: readonly MutableClass[]): readonly number[] =>
    some.map((eclass) => numberOf.get(eclass) ?? unchosen);
  const graph: ChoiceGraph = {
    classCount: used.length,
    roots: Int32Array.from(numbersOf(used.filter(({ isRoot }) => isRoot))),
    nodeStart,
    classOf: Int32Array.from(numbersOf(nodes.map(({ owner }) => owner))),
    costs: Float64Array.from(nodes, ({ cost }) => cost),
    childStart,
    children: Int32Array.from(nodes.flatMap(({ children }) => numbersOf(children))),
  };
  return {
    graph,
    offset: forced.reduce((sum, { cost }) => sum + cost, 0),
    lift: (selection) => {
      const lifted = new Int32Array(original.classCount).fill(unchosen);
      const pending: Origins[] = forced.map(({ origins }) => origins);
      for (const node of selection) {
        const selected = nodes[node];
        if (selected !== undefined) pending.push(selected.origins);
      }
      for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
        if (typeof next === 'number') lifted[at(original.classOf, next)] = next;
        else pending.push(...next);
      }
      return lifted;
    },
  };
}

/**
 * Removes each node that costs no less than a sibling and has all of that sibling's children. Kept
 * nodes are indexed by their first child, since they can dominate only nodes with that child.
 */
function removeDominated(graph: MutableGraph, eclass: MutableClass): void {
  const nodes = [...eclass.nodes];
  if (nodes.length < 2) return;
  nodes.sort((a, b) => a.cost - b.cost || a.children.length - b.children.length);
  const keptBy = new Map<MutableClass | undefined, MutableNode[]>();
  for (const node of nodes) {
    // A kept node without children is filed under `undefined`, and can dominate any node.
    const isDominated = [undefined, ...node.children].some((first) =>
      keptBy.get(first)?.some(({ children }) => isSubset(children, node.children)),
    );
    if (isDominated) {
      graph.remove(node);
      continue;
    }
    const [first] = node.children;
    const kept = keptBy.get(first);
    if (kept === undefined) keptBy.set(first, [node]);
    else kept.push(node);
  }
}

/** Tests inclusion of two lists that are sorted by id. */
function isSubset(subset: readonly MutableClass[], superset: readonly MutableClass[]): boolean {
  if (subset.length > superset.length) return false;
  let found = 0;
  for (const eclass of superset) if (eclass === subset[found]) found++;
  return found === subset.length;
}
