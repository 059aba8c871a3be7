/**
 * Takes from a graph of choices what can't be part of an answer that is better than a known one, judged by what
 * terms necessarily contain and by prices. Nodes that go cost infinity, classes that every answer has become roots.
 */
import { at } from '../ints.ts';
import type { Budget } from './budget.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type ClassSets, isIn, necessaryClasses } from './necessary.ts';
import { valueAt } from './numbers.ts';
import { priceOf } from './prices.ts';

export type Tightened = {
  readonly graph: ChoiceGraph;
  /** No answer costs less. */
  readonly bound: number;
  readonly hasChanged: boolean;
};

const iterationsMax = 200;

/** Answers that cost `limit` or more may be lost. */
export function tighten(given: ChoiceGraph, limit: number, budget: Budget): Tightened {
  const sets = necessaryClasses(given, budget);
  const byContents = sets === undefined ? given : withoutByContents(given, sets, limit);
  const bound = sets === undefined ? 0 : costOfClasses(byContents);
  if (!Number.isFinite(limit)) return tightened(given, byContents, bound);
  const prices = priceOf(byContents, { target: limit, iterationsMax });
  budget.spend(given.children.length * iterationsMax);
  const costs = byContents.costs.map((cost, node) =>
    prices.bound + valueAt(prices.surcharges, node) >= limit ? Number.POSITIVE_INFINITY : cost,
  );
  return tightened(given, { ...byContents, costs }, Math.max(bound, prices.bound));
}

function tightened(given: ChoiceGraph, graph: ChoiceGraph, bound: number): Tightened {
  const hasChanged =
    graph.roots.length > given.roots.length ||
    graph.costs.some((cost, node) => cost !== valueAt(given.costs, node));
  return { graph, bound, hasChanged };
}

/** What the roots cost at least, each by its cheapest node. */
function costOfClasses(graph: ChoiceGraph): number {
  const least = leastCosts(graph);
  return graph.roots.reduce((sum, root) => sum + valueAt(least, root), 0);
}

function leastCosts({ classCount, classOf, costs }: ChoiceGraph): Float64Array {
  const least = new Float64Array(classCount).fill(Number.POSITIVE_INFINITY);
  for (let node = 0; node < classOf.length; node++) {
    const id = at(classOf, node);
    least[id] = Math.min(valueAt(least, id), valueAt(costs, node));
  }
  return least;
}

/**
 * A node goes if its terms contain its own class, if they contain all that a node needs which costs no more, or if
 * what they contain costs too much together with what all answers contain.
 */
function withoutByContents(given: ChoiceGraph, sets: ClassSets, limit: number): ChoiceGraph {
  const { classCount, nodeStart, childStart, children } = given;
  const contents = new Int32Array(sets.width);
  for (const root of given.roots) sets.addTo(contents, root);
  const all = Int32Array.from({ length: classCount }, (_, id) => id);
  const roots = all.filter((id) => isIn(contents, id));
  const costs = given.costs.slice();
  const least = leastCosts(given);
  const isAlways = new Uint8Array(classCount);
  for (const root of roots) isAlways[root] = 1;
  const always = roots.reduce((sum, root) => sum + valueAt(least, root), 0);
  const isCoveredBy = (other: number): boolean => {
    for (let edge = at(childStart, other); edge < at(childStart, other + 1); edge++) {
      if (!isIn(contents, at(children, edge))) return false;
    }
    return true;
  };
  for (let id = 0; id < classCount; id++) {
    const nodes: number[] = [];
    for (let node = at(nodeStart, id); node < at(nodeStart, id + 1); node++) {
      if (valueAt(costs, node) < Number.POSITIVE_INFINITY) nodes.push(node);
    }
    nodes.sort((a, b) => valueAt(costs, a) - valueAt(costs, b));
    const kept: number[] = [];
    for (const node of nodes) {
      sets.contentsOf(node, contents);
      const own = valueAt(costs, node) - (isAlways[id] === 1 ? valueAt(least, id) : 0);
      const room = limit - always - own;
      const isUseless =
        isIn(contents, id) ||
        kept.some(isCoveredBy) ||
        costBeside(contents, isAlways, least, room) >= room;
      if (isUseless) costs[node] = Number.POSITIVE_INFINITY;
      else kept.push(node);
    }
  }
  return { ...given, roots, costs };
}

/** The least cost of the classes of a set that aren't in every answer; counted until it is `enough`. */
function costBeside(
  set: Int32Array,
  isAlways: Uint8Array,
  least: Float64Array,
  enough: number,
): number {
  let cost = 0;
  for (let word = 0; word < set.length && cost < enough; word++) {
    for (let rest = at(set, word); rest !== 0; ) {
      const bit = 31 - Math.clz32(rest);
      rest ^= 1 << bit;
      const id = word * 32 + bit;
      if (isAlways[id] === 0) cost += valueAt(least, id);
    }
  }
  return cost;
}
