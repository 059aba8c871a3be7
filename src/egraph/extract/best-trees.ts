/**
 * The best trees of a class under any order of costs, bottom up. A bottleneck is a bound here: nodes above it have no tree, and
 * the caller looks for the least bound at which what is left is cheap enough.
 *
 * A class may be reachable from itself. Iterating from "nothing known" reaches the best trees in as many rounds as the tallest of
 * them has levels (Bellman and Ford).
 */
import { at, invariant } from '../../base/assert.ts';
import { type Comparator, compareArrays } from '../../base/order.ts';

/** Classes named by `K`, with nodes `N`. */
export type TreeSpace<K, N> = {
  readonly root: K;
  readonly classes: readonly { readonly id: K; readonly nodes: readonly N[] }[];
  /** False promises that children stand before their parents, which saves a round. */
  readonly cyclic: boolean;
};

/** Trees `T` as the caller makes and prices them. A tree must be worse than its children, and no worse with better ones. */
export type TreeCosts<K, N, T> = {
  readonly childrenOf: (node: N) => readonly K[];
  /** Null for a node that mustn't be chosen. */
  readonly treeOf: (node: N, children: readonly T[], id: K) => T | null;
  /** The better first; trees that compare equal count as one. */
  readonly compare: Comparator<T>;
};

/** At most `width` trees of the root, the best first; none if it has no finite one. A node costs `width` to the power of its children. */
export function bestTrees<K, N, T>(
  { root, classes, cyclic }: TreeSpace<K, N>,
  costs: TreeCosts<K, N, T>,
  width: number,
): readonly T[] {
  const best = new Map<K, readonly T[]>();
  const compareLists = compareArrays(costs.compare);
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
    if (!changed || !cyclic) return best.get(root) ?? [];
  }
}

function insert<T>(found: T[], tree: T | null, compare: Comparator<T>, width: number): void {
  if (tree === null) return;
  const place = found.findIndex((each) => compare(tree, each) <= 0);
  if (place < 0) found.push(tree);
  else if (compare(tree, at(found, place)) < 0) found.splice(place, 0, tree);
  if (found.length > width) found.pop();
}
