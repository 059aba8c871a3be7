/**
 * Local search for DAG extraction. For each class in the solution, it releases the classes that
 * only this one uses, and selects the node that adds the least cost to the rest. Logic synthesis
 * calls this exact area recovery (Mishchenko et al., "Improvements to Technology Mapping for
 * LUT-Based FPGAs", FPGA 2006).
 */
import { at, valueAt } from '../../typed-arrays.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, componentIndices, type Parents, parentsOf } from './choice-graph.ts';
import { checkSelection, type Selection, unchosen } from './selection.ts';

/** A selection and its cost. It may also have nodes for classes that the roots do not reach. */
export type CostedSelection = { readonly selection: Selection; readonly cost: number };

const roundsMax = 50;

export class LocalSearch {
  readonly #graph: ChoiceGraph;
  readonly #parents: Parents;
  /** The strongly connected component of each class. */
  readonly #componentOf: Int32Array;
  readonly #budget: Budget;
  #selection: Selection;
  /** The reference count of each class in the current solution, plus one for a root. */
  readonly #refCounts: Int32Array;
  /** For each class, the `#mark` of its last visit by `#reaches`. A new mark clears them all. */
  readonly #seen: Int32Array;
  #mark = 0;
  readonly #stack: number[] = [];

  constructor(graph: ChoiceGraph, budget: Budget) {
    this.#graph = graph;
    this.#parents = parentsOf(graph);
    this.#componentOf = componentIndices(graph);
    this.#budget = budget;
    this.#selection = new Int32Array(graph.classCount).fill(unchosen);
    this.#refCounts = new Int32Array(graph.classCount);
    this.#seen = new Int32Array(graph.classCount);
  }

  /**
   * Returns a solution that costs no more than `initial`, and keeps the node of class `kept`.
   * Throws if `initial` is invalid.
   */
  improve(initial: Selection, kept: number = unchosen): CostedSelection {
    let best = this.#load(initial);
    for (let round = 0; round < roundsMax && !this.#budget.isSpent; round++) {
      let gained = 0;
      for (const id of best.order.toReversed()) {
        if (id !== kept && at(this.#refCounts, id) > 0) gained += this.#improveClass(id);
        if (this.#budget.isSpent) break;
      }
      if (gained <= 0) break;
      best = this.#load(this.#selection);
    }
    return { selection: this.#selection, cost: best.cost };
  }

  /**
   * Returns the selection with `node` chosen for class `id`, or `undefined` if that closes a cycle.
   */
  withNode(initial: Selection, id: number, node: number): Selection | undefined {
    this.#load(initial);
    if (this.#reaches(node, id)) return undefined;
    this.#selection[id] = node;
    return this.#selection;
  }

  /**
   * Loads a solution and recomputes the reference counts. Each unused class gets the node that is
   * cheapest given the classes already paid for.
   */
  #load(initial: Selection): { readonly cost: number; readonly order: readonly number[] } {
    const graph = this.#graph;
    const checked = checkSelection(graph, initial);
    if (checked.kind === 'invalid')
      throw new Error(`${checked.fault.kind} at ${checked.fault.classId}`);
    const paid = new Int32Array(graph.classCount).fill(unchosen);
    for (const id of checked.order) paid[id] = at(initial, id);
    this.#selection = cheapestTrees(graph, { parents: this.#parents, paid }).selection;
    this.#budget.spend(graph.children.length);
    this.#refCounts.fill(0);
    for (const root of graph.roots) this.#refCounts[root] = 1;
    for (const id of checked.order) {
      const node = at(this.#selection, id);
      for (let edge = at(graph.childStart, node); edge < at(graph.childStart, node + 1); edge++) {
        const child = at(graph.children, edge);
        this.#refCounts[child] = at(this.#refCounts, child) + 1;
      }
    }
    return checked;
  }

  /** Selects the best node for a class, and returns the cost saved. */
  #improveClass(id: number): number {
    const { nodeStart, costs } = this.#graph;
    const first = at(nodeStart, id);
    const end = at(nodeStart, id + 1);
    if (end - first < 2) return 0;
    const old = at(this.#selection, id);
    const paid = this.#dereference(old);
    let best = old;
    let least = paid;
    for (let node = first; node < end; node++) {
      if (node === old || valueAt(costs, node) >= least) continue;
      if (!this.#hasFiniteChildren(node) || this.#reaches(node, id)) continue;
      const cost = this.#reference(node);
      this.#dereference(node);
      // Sums taken in different orders may differ by rounding.
      if (cost < least - 1e-9 * Math.max(1, least)) {
        best = node;
        least = cost;
      }
    }
    this.#selection[id] = best;
    this.#reference(best);
    return paid - least;
  }

  #hasFiniteChildren(node: number): boolean {
    const { childStart, children } = this.#graph;
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      if (at(this.#selection, at(children, edge)) === unchosen) return false;
    }
    return true;
  }

  /** References a node's children. Returns its cost plus that of all newly used classes. */
  #reference(node: number): number {
    const { childStart, children, costs } = this.#graph;
    let cost = 0;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      cost += valueAt(costs, next);
      this.#budget.spend(1);
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        const uses = at(this.#refCounts, child);
        this.#refCounts[child] = uses + 1;
        if (uses === 0) this.#stack.push(at(this.#selection, child));
      }
    }
    return cost;
  }

  /** Undoes `#reference`, and returns the cost saved. */
  #dereference(node: number): number {
    const { childStart, children, costs } = this.#graph;
    let cost = 0;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      cost += valueAt(costs, next);
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        const uses = at(this.#refCounts, child) - 1;
        this.#refCounts[child] = uses;
        if (uses === 0) this.#stack.push(at(this.#selection, child));
      }
    }
    return cost;
  }

  /**
   * Tests whether a node reaches class `id` through selected nodes. A node of that class can do so
   * only within its strongly connected component.
   */
  #reaches(node: number, id: number): boolean {
    const { childStart, children } = this.#graph;
    const component = at(this.#componentOf, id);
    const mark = ++this.#mark;
    let isFound = false;
    this.#stack.push(node);
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      // The stack is shared, so it is drained even after a hit.
      if (isFound) continue;
      for (let edge = at(childStart, next); edge < at(childStart, next + 1); edge++) {
        const child = at(children, edge);
        if (child === id) isFound = true;
        if (at(this.#componentOf, child) !== component || at(this.#seen, child) === mark) continue;
        this.#seen[child] = mark;
        this.#budget.spend(1);
        if (at(this.#selection, child) !== unchosen) this.#stack.push(at(this.#selection, child));
      }
    }
    return isFound;
  }
}
