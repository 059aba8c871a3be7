/**
 * A lower bound by prices. Classes that use a class pay for it, each a price of its own that its nodes carry; a class
 * is bought when what it takes in exceeds its cheapest node. Whatever the prices, no answer costs less than the
 * roots and these purchases together (Lagrangian relaxation), and prices that are moved towards what is used but not
 * bought approach the bound of the linear program (Held and Karp's subgradient method, 1971).
 */
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { valueAt } from './numbers.ts';

export type Prices = {
  /** No answer costs less. */
  readonly bound: number;
  /** By node, by how much at least an answer with it costs more than the bound. */
  readonly surcharges: Float64Array;
};

export type PriceOptions = {
  /** The cost of a known answer, which sets the length of the steps. */
  readonly target: number;
  readonly iterationsMax: number;
};

/** Parts of the step towards the target, and of the last direction that is kept. */
const stepLength = 0.3;
const momentum = 0.7;
/** Iterations without a better bound before steps get shorter, and how short they get. */
const patience = 20;
const shortestStep = 1e-3;

/** Every root must have a node that can be chosen. */
export function priceOf(graph: ChoiceGraph, { target, iterationsMax }: PriceOptions): Prices {
  const market = new Market(graph);
  let best = market.evaluate();
  let bestPrices = market.prices.slice();
  let scale = 1;
  let idle = 0;
  for (let iteration = 0; iteration < iterationsMax && best < target; iteration++) {
    if (!market.move(target, scale * stepLength)) break;
    const bound = market.evaluate();
    if (bound > best + 1e-6 * Math.abs(best)) {
      best = bound;
      bestPrices = market.prices.slice();
      idle = 0;
    } else if (++idle === patience) {
      scale /= 2;
      idle = 0;
      if (scale < shortestStep) break;
      market.restart(bestPrices);
    }
  }
  market.restart(bestPrices);
  return { bound: best, surcharges: market.surcharges() };
}

class Market {
  /** By payment, its price. A payment is from a class to a class that some of its nodes need. */
  readonly prices: Float64Array;
  readonly #graph: ChoiceGraph;
  readonly #isRoot: Uint8Array;
  /** By edge, its payment, or -1 where nothing is to pay: every answer has the roots. */
  readonly #paymentOf: Int32Array;
  readonly #payeeOf: Int32Array;
  readonly #direction: Float64Array;
  /** By node, its cost with what it pays. */
  readonly #totals: Float64Array;
  /** By class, the least total and a node that has it. */
  readonly #least: Float64Array;
  readonly #cheapest: Int32Array;
  /** By class, what it takes in. */
  readonly #income: Float64Array;
  #bound = 0;

  constructor(graph: ChoiceGraph) {
    const { classCount, classOf, roots, childStart, children } = graph;
    this.#graph = graph;
    this.#isRoot = new Uint8Array(classCount);
    for (const root of roots) this.#isRoot[root] = 1;
    this.#paymentOf = new Int32Array(children.length).fill(-1);
    const payees: number[] = [];
    const payers: number[] = [];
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
        this.#paymentOf[edge] = at(latest, payee);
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

  /** The bound at the present prices. */
  evaluate(): number {
    const { classCount, classOf, childStart, costs } = this.#graph;
    this.#income.fill(0);
    for (let payment = 0; payment < this.prices.length; payment++) {
      const payee = at(this.#payeeOf, payment);
      this.#income[payee] = valueAt(this.#income, payee) + valueAt(this.prices, payment);
    }
    this.#least.fill(Number.POSITIVE_INFINITY);
    for (let node = 0; node < classOf.length; node++) {
      let total = valueAt(costs, node);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        const payment = at(this.#paymentOf, edge);
        if (payment >= 0) total += valueAt(this.prices, payment);
      }
      this.#totals[node] = total;
      const id = at(classOf, node);
      if (total >= valueAt(this.#least, id)) continue;
      this.#least[id] = total;
      this.#cheapest[id] = node;
    }
    this.#bound = 0;
    for (let id = 0; id < classCount; id++) {
      if (this.#isBought(id)) this.#bound += valueAt(this.#least, id) - valueAt(this.#income, id);
    }
    return this.#bound;
  }

  #isBought(id: number): boolean {
    return this.#isRoot[id] === 1 || valueAt(this.#least, id) < valueAt(this.#income, id);
  }

  /** Raises the price of what is used and not bought, lowers that of the reverse; `false` if all agrees. */
  move(target: number, length: number): boolean {
    const { classCount, childStart } = this.#graph;
    const direction = this.#direction;
    for (let payment = 0; payment < direction.length; payment++) {
      const excess = this.#isBought(at(this.#payeeOf, payment)) ? -1 : 0;
      direction[payment] = momentum * valueAt(direction, payment) + (1 - momentum) * excess;
    }
    for (let id = 0; id < classCount; id++) {
      if (!this.#isBought(id)) continue;
      const node = at(this.#cheapest, id);
      for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
        const payment = at(this.#paymentOf, edge);
        if (payment >= 0) direction[payment] = valueAt(direction, payment) + 1 - momentum;
      }
    }
    let norm = 0;
    for (let payment = 0; payment < direction.length; payment++) {
      const change = valueAt(direction, payment);
      if (change < 0 && valueAt(this.prices, payment) <= 0) direction[payment] = 0;
      else norm += change * change;
    }
    if (norm < 1e-12) return false;
    const step = (length * (target - this.#bound)) / norm;
    for (let payment = 0; payment < direction.length; payment++) {
      const price = valueAt(this.prices, payment) + step * valueAt(direction, payment);
      this.prices[payment] = Math.max(0, price);
    }
    return true;
  }

  /** Goes back to earlier prices, without a direction. */
  restart(prices: Float64Array): void {
    this.prices.set(prices);
    this.#direction.fill(0);
    this.evaluate();
  }

  surcharges(): Float64Array {
    return this.#totals.map((total, node) => {
      const id = at(this.#graph.classOf, node);
      // A node forces its class to be bought, also where that is a loss.
      const bar = this.#isBought(id) ? valueAt(this.#least, id) : valueAt(this.#income, id);
      return total === Number.POSITIVE_INFINITY ? total : total - bar;
    });
  }
}
