/**
 * Extraction by tree cost, in which every occurrence of a subterm is paid for, as in egg's
 * `Extractor`. It is exact for monotone cost functions. For additive costs, the tree cost is an
 * upper bound on the DAG cost.
 */

import { invariant } from '../../base/assert.ts';
import { groupBy, groupByEach } from '../../base/collections.ts';
import { compareArrays, compareNumbers, compareStrings, inOrder } from '../../base/order.ts';
import type { EGraph, ENode } from '../egraph.ts';
import type { ClassId, NodeId } from '../ids.ts';
import { type Extraction, extraction } from './extraction.ts';

/**
 * Computes the cost of an e-node from the costs of its children. It must be monotone and at least
 * the cost of each child, so that the cheapest term is finite. Infinity forbids the e-node.
 */
export type CostFunction<P> = (node: ENode<P>, childCosts: readonly number[]) => number;

export type TreeExtraction<P> = Extraction<P> & {
  /** The cost of an e-class's best term, or infinity if it has no allowed finite term. */
  readonly costOf: (id: ClassId) => number;
};

/**
 * The default cost function: the number of nodes in the tree. It stops at `Number.MAX_VALUE`,
 * because an overflow to infinity would forbid the e-node.
 */
export function termSize<P>(_: ENode<P>, childCosts: readonly number[]): number {
  const size = childCosts.reduce((sum, cost) => sum + cost, 1);
  return Math.min(size, Number.MAX_VALUE);
}

/**
 * Extracts the cheapest term of every e-class of a rebuilt e-graph. Ties are broken by operator,
 * payload and children, never by id, so the result does not depend on insertion order. Throws if a
 * cost is NaN or less than a child's.
 */
export function extractTree<P>(
  egraph: EGraph<P>,
  costFunction: CostFunction<P> = termSize,
): TreeExtraction<P> {
  const nodes = readNodes(egraph);
  const costs = leastCosts(nodes, costFunction);
  const choice = breakTies(egraph, nodes, costs, costFunction);
  return {
    ...extraction(egraph, choice),
    costOf: (id) => costs.get(egraph.find(id)) ?? Number.POSITIVE_INFINITY,
  };
}

/** A decoded e-node. Decoding it again in every round would dominate the running time. */
type Candidate<P> = { readonly id: NodeId; readonly owner: ClassId; readonly node: ENode<P> };

function readNodes<P>(egraph: EGraph<P>): readonly Candidate<P>[] {
  invariant(egraph.isRebuilt, 'extraction needs a rebuilt e-graph');
  return egraph
    .classes()
    .flatMap((owner) => egraph.nodesOf(owner).map((id) => ({ id, owner, node: egraph.node(id) })));
}

/** Computes the least cost of each e-class by Bellman-Ford iteration with a worklist. */
function leastCosts<P>(
  nodes: readonly Candidate<P>[],
  costFunction: CostFunction<P>,
): ReadonlyMap<ClassId, number> {
  const parents = groupByEach(nodes, ({ node }) => new Set(node.children));
  const costs = new Map<ClassId, number>();
  const worklist = new Set(nodes);
  for (const candidate of worklist) {
    worklist.delete(candidate);
    const cost = costOf(candidate, costs, costFunction);
    if (cost >= (costs.get(candidate.owner) ?? Number.POSITIVE_INFINITY)) continue;
    costs.set(candidate.owner, cost);
    // Iterating over a `Set` also visits the elements added during the loop, in order.
    for (const parent of parents.get(candidate.owner) ?? []) worklist.add(parent);
  }
  return costs;
}

function costOf<P>(
  { node }: Candidate<P>,
  costs: ReadonlyMap<ClassId, number>,
  costFunction: CostFunction<P>,
): number {
  const childCosts: number[] = [];
  for (const child of node.children) {
    const cost = costs.get(child);
    if (cost === undefined) return Number.POSITIVE_INFINITY;
    childCosts.push(cost);
  }
  const cost = costFunction(node, childCosts);
  invariant(
    !Number.isNaN(cost) && childCosts.every((child) => cost >= child),
    'the cost of an e-node is a number and at least the cost of each child',
  );
  return cost;
}

type Tied = { readonly id: NodeId; readonly owner: ClassId; readonly key: TieKey };
/** The sort key for e-nodes of equal cost. Children are compared by the rank of their terms. */
type TieKey = { readonly op: string; readonly payload: string; readonly ranks: readonly number[] };

const compareKeys = inOrder<TieKey>(
  (a, b) => compareStrings(a.op, b.op),
  (a, b) => compareStrings(a.payload, b.payload),
  (a, b) => compareArrays(compareNumbers)(a.ranks, b.ranks),
);

/**
 * Chooses an e-node per e-class, and ranks the e-classes by their terms, cheapest first. A child
 * can cost as much as its parent, so each cost level takes several rounds, children first.
 */
function breakTies<P>(
  egraph: EGraph<P>,
  nodes: readonly Candidate<P>[],
  costs: ReadonlyMap<ClassId, number>,
  costFunction: CostFunction<P>,
): ReadonlyMap<ClassId, NodeId> {
  const cheapest = nodes.filter(
    (candidate) => costOf(candidate, costs, costFunction) === costs.get(candidate.owner),
  );
  const byCost = groupBy(cheapest, ({ owner }) => costs.get(owner) ?? Number.POSITIVE_INFINITY);
  const choice = new Map<ClassId, NodeId>();
  const ranks = new Map<ClassId, number>();
  for (const cost of [...byCost.keys()].sort(compareNumbers)) {
    let group: readonly Candidate<P>[] = byCost.get(cost) ?? [];
    while (group.length > 0) {
      const ready = group.filter(({ node }) => node.children.every((child) => ranks.has(child)));
      invariant(ready.length > 0, 'a class with a cost has an e-node whose children have one');
      for (const { id, owner } of bestOfEach(egraph, ready, ranks)) {
        choice.set(owner, id);
        ranks.set(owner, ranks.size);
      }
      group = group.filter(({ owner }) => !choice.has(owner));
    }
  }
  return choice;
}

/** The candidate with the least key in each e-class, sorted by key. */
function bestOfEach<P>(
  egraph: EGraph<P>,
  candidates: readonly Candidate<P>[],
  ranks: ReadonlyMap<ClassId, number>,
): readonly Tied[] {
  const best = new Map<ClassId, Tied>();
  for (const { id, owner, node } of candidates) {
    const key: TieKey = {
      op: node.op,
      payload: egraph.symbols.payloadKeyOf(egraph.symbolOf(id)),
      ranks: node.children.map((child) => ranks.get(child) ?? 0),
    };
    const known = best.get(owner);
    if (known === undefined || compareKeys(key, known.key) < 0) best.set(owner, { id, owner, key });
  }
  return [...best.values()].sort((a, b) => compareKeys(a.key, b.key));
}
