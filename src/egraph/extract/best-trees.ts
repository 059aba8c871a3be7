/**
 * Bottom-up extraction of the k best trees under any total order of costs.
 *
 * E-classes may form cycles. As in the Bellman-Ford algorithm, iterating from empty lists converges
 * in as many rounds as the tallest result has levels. To minimize a bottleneck, the caller rejects
 * all nodes above a bound and searches for the least feasible bound.
 */
import { at, invariant } from '../../base/assert.ts';
import { type Comparator, compareArrays } from '../../base/order.ts';

/** A graph of e-classes with keys of type `K` and nodes of type `N`. */
export type TreeSpace<K, N> = {
  readonly root: K;
  readonly classes: readonly { readonly id: K; readonly nodes: readonly N[] }[];
  /** False promises that children are listed before their parents, so that one round suffices. */
  readonly cyclic: boolean;
};

/**
 * Builds and compares trees of type `T`. A tree must be worse than each of its children, and must
 * not get worse when a child gets better.
 */
export type TreeCosts<K, N, T> = {
  readonly childrenOf: (node: N) => readonly K[];
  /** Builds a tree from a node and its children. Returns null to reject it. */
  readonly treeOf: (node: N, children: readonly T[], id: K) => T | null;
  /** Orders better trees first. Trees that compare equal count as one. */
  readonly compare: Comparator<T>;
};

/**
 * Returns up to `width` trees of the root, best first, or none if it has no finite tree. A node
 * with n children takes up to `width ** n` calls of `treeOf` per round.
 */
export function bestTrees<K, N, T>(
  space: TreeSpace<K, N>,
  costs: TreeCosts<K, N, T>,
  width: number,
): readonly T[] {
  return bestTreesByClass(space, costs, width).get(space.root) ?? [];
}

/** Like `bestTrees`, for every class. A class without a finite tree may be absent. */
export function bestTreesByClass<K, N, T>(
  { classes, cyclic }: TreeSpace<K, N>,
  costs: TreeCosts<K, N, T>,
  width: number,
): ReadonlyMap<K, readonly T[]> {
  const best = new Map<K, readonly T[]>();
  const compareLists = compareArrays(costs.compare);
  // Extends `children` by each best tree of the next child, and inserts the finished trees.
  const treesOf = (node: N, id: K, children: readonly T[], found: T[]): void => {
    const child = costs.childrenOf(node)[children.length];
    if (child === undefined) insert(found, costs.treeOf(node, children, id), costs.compare, width);
    else for (const tree of best.get(child) ?? []) treesOf(node, id, [...children, tree], found);
  };
  for (let round = 0; ; round++) {
    invariant(round <= classes.length * (width + 1), 'a tree is worse than its children');
    let changed = false;
    for (const { id, nodes } of classes) {
      const found: T[] = [];
      for (const node of nodes) treesOf(node, id, [], found);
      if (compareLists(found, best.get(id) ?? []) === 0) continue;
      best.set(id, found);
      changed = true;
    }
    if (!changed || !cyclic) return best;
  }
}

/** Inserts a tree into a sorted list of at most `width` trees, unless an equal one is there. */
function insert<T>(found: T[], tree: T | null, compare: Comparator<T>, width: number): void {
  if (tree === null) return;
  const index = found.findIndex((each) => compare(tree, each) <= 0);
  if (index < 0) found.push(tree);
  else if (compare(tree, at(found, index)) < 0) found.splice(index, 0, tree);
  if (found.length > width) found.pop();
}
