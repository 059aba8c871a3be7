/**
 * What every finite term of a class contains: the class itself, and what all of its nodes have in common. (In a
 * graph whose nodes have one child each, these are its dominators.)
 */
import { at } from '../ints.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, usersOf } from './choice-graph.ts';
import { valueAt } from './numbers.ts';
import { unchosen } from './selection.ts';

/** Room for the sets, in words of 32 bits. */
const wordsMax = 8_000_000;

/** A set of classes for each class, as rows of bits; all are full at first. */
export class ClassSets {
  readonly #graph: ChoiceGraph;
  readonly width: number;
  readonly #words: Int32Array;

  constructor(graph: ChoiceGraph) {
    this.#graph = graph;
    this.width = (graph.classCount + 31) >>> 5;
    this.#words = new Int32Array(graph.classCount * this.width).fill(-1);
  }

  /** Writes the union of the sets of a node's children. */
  contentsOf(node: number, target: Int32Array): void {
    const { childStart, children } = this.#graph;
    target.fill(0);
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      this.addTo(target, at(children, edge));
    }
  }

  /** Adds the set of a class to another. */
  addTo(target: Int32Array, id: number): void {
    const row = id * this.width;
    for (let word = 0; word < this.width; word++) {
      target[word] = at(target, word) | at(this.#words, row + word);
    }
  }

  /** Puts a set in the place of that of a class; whether it differs. */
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

export function isIn(set: Int32Array, member: number): boolean {
  return (at(set, member >>> 5) & bitOf(member)) !== 0;
}

/**
 * By class, its necessary classes; a class without a finite term has all. Sets start too large and shrink until they
 * agree, so none can be used before: `undefined` if that takes more than there is room or work for.
 */
export function necessaryClasses(graph: ChoiceGraph, budget: Budget): ClassSets | undefined {
  const { classCount, nodeStart, classOf, costs, childStart } = graph;
  if (classCount * ((classCount + 31) >>> 5) > wordsMax) return undefined;
  const sets = new ClassSets(graph);
  const users = usersOf(graph);
  const { selection, treeCosts } = cheapestTrees(graph, { users });
  const order = [...selection.keys()].filter((id) => at(selection, id) !== unchosen);
  order.sort((a, b) => valueAt(treeCosts, a) - valueAt(treeCosts, b));
  const common = new Int32Array(sets.width);
  const contents = new Int32Array(sets.width);
  const waiting = new Set(order);
  for (const id of waiting) {
    waiting.delete(id);
    const [first, end] = [at(nodeStart, id), at(nodeStart, id + 1)];
    budget.spend(1 + ((at(childStart, end) - at(childStart, first)) * sets.width) / 10);
    if (budget.isSpent) return undefined;
    common.fill(-1);
    for (let node = first; node < end; node++) {
      if (valueAt(costs, node) === Number.POSITIVE_INFINITY) continue;
      sets.contentsOf(node, contents);
      // No finite term has a node that needs its own class.
      if (isIn(contents, id)) continue;
      for (let word = 0; word < sets.width; word++) {
        common[word] = at(common, word) & at(contents, word);
      }
    }
    common[id >>> 5] = at(common, id >>> 5) | bitOf(id);
    if (!sets.replace(id, common)) continue;
    for (let use = at(users.start, id); use < at(users.start, id + 1); use++) {
      const user = at(classOf, at(users.nodes, use));
      if (at(selection, user) !== unchosen) waiting.add(user);
    }
  }
  return sets;
}
