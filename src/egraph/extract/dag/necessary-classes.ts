/**
 * Computes the necessary classes of each class: those that occur in all its finite terms. They are
 * the class itself, plus the intersection over its nodes of their children's necessary classes. If
 * every node has one child, these are its dominators.
 */
import { at, valueAt } from '../../typed-arrays.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, parentsOf } from './choice-graph.ts';
import { unchosen } from './selection.ts';

/** The memory limit for the sets, in 32-bit words. */
const wordsMax = 8_000_000;

/** A bit set of classes for each class. All sets start full. */
export class ClassSets {
  readonly #graph: ChoiceGraph;
  readonly width: number;
  readonly #words: Int32Array;

  constructor(graph: ChoiceGraph) {
    this.#graph = graph;
    this.width = (graph.classCount + 31) >>> 5;
    this.#words = new Int32Array(graph.classCount * this.width).fill(-1);
  }

  /** Writes the union of the sets of a node's children to `target`. */
  unionOfChildren(node: number, target: Int32Array): void {
    const { childStart, children } = this.#graph;
    target.fill(0);
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      this.addTo(target, at(children, edge));
    }
  }

  /** Adds the set of class `id` to `target`. */
  addTo(target: Int32Array, id: number): void {
    const row = id * this.width;
    for (let word = 0; word < this.width; word++) {
      target[word] = at(target, word) | at(this.#words, row + word);
    }
  }

  /** Replaces the set of class `id`, and returns true if it changed. */
  replace(id: number, set: Int32Array): boolean {
    const row = id * this.width;
    let isNew = false;
    for (let word = 0; word < this.width && !isNew; word++) {
      isNew = at(this.#words, row + word) !== at(set, word);
    }
    if (isNew) this.#words.set(set, row);
    return isNew;
  }
}

function bitOf(member: number): number {
  return 1 << (member & 31);
}

export function hasBit(set: Int32Array, member: number): boolean {
  return (at(set, member >>> 5) & bitOf(member)) !== 0;
}

/**
 * Computes the sets as a greatest fixpoint. A class without a finite term keeps the full set.
 * Intermediate sets are too large to be sound, so the result is `undefined` if memory or the budget
 * runs out.
 */
export function necessaryClasses(graph: ChoiceGraph, budget: Budget): ClassSets | undefined {
  const { classCount, nodeStart, classOf, costs, childStart } = graph;
  if (classCount * ((classCount + 31) >>> 5) > wordsMax) return undefined;
  const sets = new ClassSets(graph);
  const parents = parentsOf(graph);
  const { selection, treeCosts } = cheapestTrees(graph, { parents });
  const order = [...selection.keys()].filter((id) => at(selection, id) !== unchosen);
  order.sort((a, b) => valueAt(treeCosts, a) - valueAt(treeCosts, b));
  const common = new Int32Array(sets.width);
  const contents = new Int32Array(sets.width);
  const worklist = new Set(order);
  for (const id of worklist) {
    worklist.delete(id);
    const first = at(nodeStart, id);
    const end = at(nodeStart, id + 1);
    budget.spend(1 + ((at(childStart, end) - at(childStart, first)) * sets.width) / 10);
    if (budget.isSpent) return undefined;
    common.fill(-1);
    for (let node = first; node < end; node++) {
      if (valueAt(costs, node) === Number.POSITIVE_INFINITY) continue;
      sets.unionOfChildren(node, contents);
      // A node that needs its own class is in no finite term.
      if (hasBit(contents, id)) continue;
      for (let word = 0; word < sets.width; word++) {
        common[word] = at(common, word) & at(contents, word);
      }
    }
    common[id >>> 5] = at(common, id >>> 5) | bitOf(id);
    if (!sets.replace(id, common)) continue;
    for (let use = at(parents.start, id); use < at(parents.start, id + 1); use++) {
      const parent = at(classOf, at(parents.nodes, use));
      if (at(selection, parent) !== unchosen) worklist.add(parent);
    }
  }
  return sets;
}
