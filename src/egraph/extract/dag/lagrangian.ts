/**
 * A lower bound for DAG extraction by Lagrangian relaxation.
 *
 * The relaxed constraints say that a class which uses a child class must select it. Each such pair
 * of classes has a non-negative multiplier, which acts as a price: the parent's nodes pay it, and
 * the child collects it. The relaxed problem decomposes by class. It selects the roots, and each
 * class whose income exceeds its cheapest node. Its optimum is a lower bound for any prices.
 *
 * The subgradient method (Held and Karp, "The Traveling-Salesman Problem and Minimum Spanning
 * Trees: Part II", 1971) moves the prices towards the bound of the LP relaxation.
 */
import { at, valueAt } from '../../typed-arrays.ts';
import type { ChoiceGraph } from './choice-graph.ts';

export type LagrangianBound = {
  /** A lower bound on the optimal cost. */
  readonly bound: number;
  /** For each node, the least amount by which a solution that contains it exceeds the bound. */
  readonly reducedCosts: Float64Array;
};

export type SubgradientOptions = {
  /** The cost of a known solution, which determines the step size. */
  readonly target: number;
  readonly iterationsMax: number;
};

/** The fraction of the gap to the target that a step aims to close. */
const stepLength = 0.3;
/** The weight of the previous direction in the next one. */
const momentum = 0.7;
/** The step size is halved after this many iterations without a better bound. */
const stagnationMax = 20;
/** The search ends when the step size has shrunk by this factor. */
const shortestStep = 1e-3;
/** Above this target the prices stay zero, because their sums could overflow. */
const targetMax = 1e280;

/** Maximizes the bound over the prices. Every root must have a node with a finite cost. */
export function lagrangianBound(
  graph: ChoiceGraph,
  { target, iterationsMax }: SubgradientOptions,
): LagrangianBound {
  const relaxation = new Relaxation(graph);
  let best = relaxation.evaluate();
  let bestPrices = relaxation.prices.slice();
  let scale = 1;
  let stagnation = 0;
  for (let iteration = 0; iteration < iterationsMax && best < target; iteration++) {
    if (target > targetMax || !relaxation.step(target, scale * stepLength)) break;
    const bound = relaxation.evaluate();
    if (bound > best + 1e-6 * Math.abs(best)) {
      best = bound;
      bestPrices = relaxation.prices.slice();
      stagnation = 0;
    } else if (++stagnation === stagnationMax) {
      scale /= 2;
      stagnation = 0;
      if (scale < shortestStep) break;
      relaxation.restart(bestPrices);
    }
  }
  relaxation.restart(bestPrices);
  return { bound: best, reducedCosts: relaxation.reducedCosts() };
}

class Relaxation {
  /** The price of each constraint. A constraint is a pair of a parent class and a child class. */
  readonly prices: Float64Array;
  readonly #graph: ChoiceGraph;
  readonly #isRoot: Uint8Array;
  /** The constraint of each edge, or -1 if the child is a root, which is always selected. */
  readonly #constraintOf: Int32Array;
  readonly #payeeOf: Int32Array;
  readonly #direction: Float64Array;
  /** For each node, its cost plus the prices that it pays. */
  readonly #totals: Float64Array;
  /** For each class, the least of its nodes' totals, and a node that attains it. */
  readonly #least: Float64Array;
  readonly #cheapest: Int32Array;
  /** For each class, the sum of the prices that it collects. */
  readonly #income: Float64Array;
  #bound = 0;

  constructor(graph: ChoiceGraph) {
    const { classCount, classOf, roots, childStart, children } = graph;
    this.#graph = graph;
    this.#isRoot = new Uint8Array(classCount);
    for (const root of roots) this.#isRoot[root] = 1;
    this.#constraintOf = new Int32Array(children.length).fill(-1);
    const payees: number[] = [];
    const payers: number[] = [];
    // The last constraint of each payee. A class's nodes are consecutive, so they find it here.
    const latest = new Int32Array(classCount).fill(-1);
    for (let node = 0; node < classOf.length; node++) {
      const payer = at(classOf, node);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        const payee = at(children, edge);
        if (this.#isRoot[payee] === 1) continue;
        if (payers[at(latest, payee)] !== payer) {
          latest[payee] = payees.length;
          payees.push(payee);
          payers.push(payer);
        }
        this.#constraintOf[edge] = at(latest, payee);
      }
    }
    this.#payeeOf = Int32Array.from(payees);
    this.prices = new Float64Array(payees.length);
    this.#direction = new Float64Array(payees.length);
    this.#totals = new Float64Array(classOf.length);
    this.#least = new Float64Array(classCount);
    this.#cheapest = new Int32Array(classCount);
    this.#income = new Float64Array(classCount);
  }

  /** Solves the relaxed problem at the current prices, and returns the bound. */
  evaluate(): number {
    const { classCount, classOf, childStart, costs } = this.#graph;
    this.#income.fill(0);
    for (let constraint = 0; constraint < this.prices.length; constraint++) {
      const payee = at(this.#payeeOf, constraint);
      this.#income[payee] = valueAt(this.#income, payee) + valueAt(this.prices, constraint);
    }
    this.#least.fill(Number.POSITIVE_INFINITY);
    for (let node = 0; node < classOf.length; node++) {
      let total = valueAt(costs, node);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        const constraint = at(this.#constraintOf, edge);
        if (constraint >= 0) total += valueAt(this.prices, constraint);
      }
      this.#totals[node] = total;
      const id = at(classOf, node);
      if (total >= valueAt(this.#least, id)) continue;
      this.#least[id] = total;
      this.#cheapest[id] = node;
    }
    this.#bound = 0;
    for (let id = 0; id < classCount; id++) {
      if (this.#isSelected(id)) this.#bound += valueAt(this.#least, id) - valueAt(this.#income, id);
    }
    return this.#bound;
  }

  #isSelected(id: number): boolean {
    return this.#isRoot[id] === 1 || valueAt(this.#least, id) < valueAt(this.#income, id);
  }

  /**
   * Takes one subgradient step: raises the prices of classes that are used but not selected, and
   * lowers those in the opposite case. Returns false if the direction is zero.
   */
  step(target: number, length: number): boolean {
    const { classCount, childStart } = this.#graph;
    const direction = this.#direction;
    for (let constraint = 0; constraint < direction.length; constraint++) {
      const excess = this.#isSelected(at(this.#payeeOf, constraint)) ? -1 : 0;
      direction[constraint] = momentum * valueAt(direction, constraint) + (1 - momentum) * excess;
    }
    for (let id = 0; id < classCount; id++) {
      if (!this.#isSelected(id)) continue;
      const node = at(this.#cheapest, id);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        const constraint = at(this.#constraintOf, edge);
        if (constraint >= 0) direction[constraint] = valueAt(direction, constraint) + 1 - momentum;
      }
    }
    let norm = 0;
    for (let constraint = 0; constraint < direction.length; constraint++) {
      const change = valueAt(direction, constraint);
      if (change < 0 && valueAt(this.prices, constraint) <= 0) direction[constraint] = 0;
      else norm += change * change;
    }
    if (norm < 1e-12) return false;
    const step = (length * (target - this.#bound)) / norm;
    for (let constraint = 0; constraint < direction.length; constraint++) {
      const price = valueAt(this.prices, constraint) + step * valueAt(direction, constraint);
      this.prices[constraint] = Math.max(0, price);
    }
    return true;
  }

  /** Restores earlier prices and resets the momentum. */
  restart(prices: Float64Array): void {
    this.prices.set(prices);
    this.#direction.fill(0);
    this.evaluate();
  }

  reducedCosts(): Float64Array {
    return this.#totals.map((total, node) => {
      const id = at(this.#graph.classOf, node);
      // Choosing a node forces its class to be selected, even at a loss.
      const baseline = this.#isSelected(id) ? valueAt(this.#least, id) : valueAt(this.#income, id);
      return total === Number.POSITIVE_INFINITY ? total : total - baseline;
    });
  }
}
