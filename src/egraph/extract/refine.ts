/**
 * Improves an answer class by class: a class gives back what only it needs, and takes the node that costs least
 * beside what the rest of the answer pays anyway. Known from the mapping of logic circuits to cells as recovery
 * of exact area.
 */
import { at } from '../ints.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, type Users, usersOf } from './choice-graph.ts';
import { knotsOf } from './knots.ts';
import { valueAt } from './numbers.ts';
import { judgeSelection, type Selection, unchosen } from './selection.ts';

/** An answer with its cost; every class that has a finite term has a node, also where none is needed. */
export type Priced = { readonly selection: Selection; readonly cost: number };

const roundsMax = 50;

export class Refiner {
  readonly #graph: ChoiceGraph;
  readonly #users: Users;
  /** By class, which classes it is in cycles with: those of the same number. */
  readonly #knotOf: Int32Array;
  readonly #budget: Budget;
  #picks: Selection;
  /** By class, how often the answer uses it, roots once more. */
  readonly #uses: Int32Array;
  readonly #seen: Int32Array;
  #mark = 0;
  readonly #stack: number[] = [];

  constructor(graph: ChoiceGraph, budget: Budget) {
    this.#graph = graph;
    this.#users = usersOf(graph);
    this.#knotOf = knotsOf(graph);
    this.#budget = budget;
    this.#picks = new Int32Array(graph.classCount).fill(unchosen);
    this.#uses = new Int32Array(graph.classCount);
    this.#seen = new Int32Array(graph.classCount);
  }

  /**
   * An answer that costs no more. The node of class `kept` stays. The answer given must be valid; it may name
   * nodes of classes that it doesn't need.
   */
  refine(given: Selection, kept: number = unchosen): Priced {
    let best = this.#begin(given);
    for (let round = 0; round < roundsMax && !this.#budget.isSpent; round++) {
      let gained = 0;
      for (const id of best.order.toReversed()) {
        if (id !== kept && at(this.#uses, id) > 0) gained += this.#improve(id);
        if (this.#budget.isSpent) break;
      }
      if (gained <= 0) break;
      best = this.#begin(this.#picks);
    }
    return { selection: this.#picks, cost: best.cost };
  }

  /** A valid answer in which `id` has the given node, if that closes no cycle. */
  forced(given: Selection, id: number, node: number): Selection | undefined {
    this.#begin(given);
    if (this.#reaches(node, id)) return undefined;
    this.#picks[id] = node;
    return this.#picks;
  }

  /** Counts the uses anew, and lets classes that aren't used prefer what shares most with the answer. */
  #begin(given: Selection): { readonly cost: number; readonly order: readonly number[] } {
    const graph = this.#graph;
    const judged = judgeSelection(graph, given);
    if (judged.kind === 'invalid')
      throw new Error(`${judged.fault.kind} at ${judged.fault.classId}`);
    const paid = new Int32Array(graph.classCount).fill(unchosen);
    for (const id of judged.order) paid[id] = at(given, id);
    this.#picks = cheapestTrees(graph, { users: this.#users, paid }).selection;
    this.#budget.spend(graph.children.length);
    this.#uses.fill(0);
    for (const root of graph.roots) this.#uses[root] = 1;
    for (const id of judged.order) {
      const node = at(this.#picks, id);
      for (let edge = at(graph.childStart, node); edge < at(graph.childStart, node + 1); edge++) {
        const child = at(graph.children, edge);
        this.#uses[child] = at(this.#uses, child) + 1;
      }
    }
    return judged;
  }

  /** Gives a class its best node; what that saves. */
  #improve(id: number): number {
    const { nodeStart, costs } = this.#graph;
    const [first, end] = [at(nodeStart, id), at(nodeStart, id + 1)];
    if (end - first < 2) return 0;
    const old = at(this.#picks, id);
    const paid = this.#release(old);
    let best = old;
    let least = paid;
    for (let node = first; node < end; node++) {
      if (node === old || valueAt(costs, node) >= least) continue;
      if (!this.#isPossible(node) || this.#reaches(node, id)) continue;
      const cost = this.#take(node);
      this.#release(node);
      // Costs of different order of addition may differ in the last digits.
      if (cost < least - 1e-9 * Math.max(1, least)) {
        best = node;
        least = cost;
      }
    }
    this.#picks[id] = best;
    this.#take(best);
    return paid - least;
  }

  #isPossible(node: number): boolean {
    const { childStart, children } = this.#graph;
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      if (at(this.#picks, at(children, edge)) === unchosen) return false;
    }
    return true;
  }

  /** Uses what a node needs; the cost of it and of all classes that weren't used. */
  #take(node: number): number {
    const { childStart, children, costs } = this.#graph;
    let cost = 0;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      cost += valueAt(costs, next);
      this.#budget.spend(1);
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        const uses = at(this.#uses, child);
        this.#uses[child] = uses + 1;
        if (uses === 0) this.#stack.push(at(this.#picks, child));
      }
    }
    return cost;
  }

  /** Undoes `#take`; what is saved. */
  #release(node: number): number {
    const { childStart, children, costs } = this.#graph;
    let cost = 0;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      cost += valueAt(costs, next);
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        const uses = at(this.#uses, child) - 1;
        this.#uses[child] = uses;
        if (uses === 0) this.#stack.push(at(this.#picks, child));
      }
    }
    return cost;
  }

  /** Whether the chosen term of a node contains a class: only classes of its own knot can. */
  #reaches(node: number, id: number): boolean {
    const { childStart, children } = this.#graph;
    const knot = at(this.#knotOf, id);
    const mark = ++this.#mark;
    let isFound = false;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      if (isFound) continue;
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        if (child === id) isFound = true;
        if (at(this.#knotOf, child) !== knot || at(this.#seen, child) === mark) continue;
        this.#seen[child] = mark;
        this.#budget.spend(1);
        if (at(this.#picks, child) !== unchosen) this.#stack.push(at(this.#picks, child));
      }
    }
    return isFound;
  }
}
