/**
 * Orders the obstacles to a missing fact, so that following first premises leads to the likeliest
 * root cause. The order is a heuristic: a shortest path, on which each kind of obstacle has a cost.
 */

import { groupByEach } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import type { LazyStep, Step } from './explanation.ts';

export interface Obstacle extends Omit<Step, 'premises'> {
  /** The obstacles behind this one. They may form cycles. */
  readonly causes?: () => readonly Obstacle[];
  /** The derivations of the facts that the note mentions. */
  readonly evidence?: () => readonly LazyStep[];
  /** True if the pattern has only wildcards and ids. By default, as for the obstacle's effect. */
  readonly isVague?: boolean;
  /** The position of the clause among those of its head. The usual case tends to come first. */
  readonly position?: number;
}

/** The search is cut off here, because `n(x + 1) :+ n(x)` has no last missing premise. */
const obstaclesMax = 10_000;

/** The cost of ending at an obstacle. A fault of the run explains more than a program's choice. */
const endCosts: Partial<Record<Step['kind'], number>> = {
  lost: 0,
  crashed: 0,
  failed: 0,
  'in-flight': 1000,
  blocked: 2000,
  timing: 3000,
  condition: 3000,
  differs: 3000,
  'no-input': 4000,
  underivable: 20_000,
};
/** The cost of a step that drops all data, after which the trail may concern other commands. */
const vagueCost = 2500;
/** The cost of a step through a clause, for each clause of the same head that precedes it. */
const positionCost = 5;
/** The cost of ending in a clause that the user did not write, such as one of the sessions. */
const addedCost = 2500;
const truncatedCost = 10_000;
const circularCost = 1_000_000;

interface ObstacleGraph {
  readonly found: ReadonlySet<Obstacle>;
  /** The obstacles whose patterns have only wildcards and ids. */
  readonly vague: ReadonlySet<Obstacle>;
  /** An obstacle at which the search was cut off has no entry. */
  readonly causes: ReadonlyMap<Obstacle, readonly Obstacle[]>;
}

/** Returns the obstacles as a graph without cycles, with the cheapest cause of each first. */
export function rankCauses(root: Obstacle, isAdded: (clause: string) => boolean): LazyStep {
  const graph = exploreBreadthFirst(root);
  const { causes } = graph;
  const clauses = new Set([...graph.found].flatMap(({ clause }) => clause ?? []));
  const added = new Set([...clauses].filter(isAdded));
  const endCost = (each: Obstacle): number => {
    const cost = endCosts[each.kind] ?? (causes.has(each) ? circularCost : truncatedCost);
    return cost > 0 && each.clause !== undefined && added.has(each.clause)
      ? cost + addedCost
      : cost;
  };
  const { costs, costVia } = shortestPaths(graph, endCost);
  const acyclic = withoutCycles(root, (effect) =>
    sortedBy(causes.get(effect) ?? [], (cause) => costVia(effect, cause)),
  );
  const stepOf: (obstacle: Obstacle) => LazyStep = memoized((obstacle: Obstacle): LazyStep => {
    const { causes: _causes, isVague: _isVague, position: _position, evidence, ...step } = obstacle;
    if (!causes.has(obstacle)) return { ...step, truncated: true };
    const direct = acyclic.get(obstacle) ?? [];
    if (direct.length === 0 && step.note === undefined)
      return { ...step, kind: 'circular', note: 'it would have to follow from itself' };
    const isRootCause = costs.get(obstacle) === endCost(obstacle) && obstacle.kind in endCosts;
    const premises = (): readonly LazyStep[] => {
      const facts = evidence?.() ?? [];
      const deeper = direct.map(stepOf);
      return isRootCause ? [...facts, ...deeper] : [...deeper, ...facts];
    };
    return { ...step, premises };
  });
  return stepOf(root);
}

function exploreBreadthFirst(root: Obstacle): ObstacleGraph {
  const found = new Set([root]);
  const vague = new Set([root]);
  const causes = new Map<Obstacle, readonly Obstacle[]>();
  for (const obstacle of found) {
    if (found.size >= obstaclesMax && obstacle.causes !== undefined) continue;
    const direct = obstacle.causes?.() ?? [];
    causes.set(obstacle, direct);
    for (const cause of direct) {
      found.add(cause);
      if (cause.isVague ?? vague.has(obstacle)) vague.add(cause);
    }
  }
  return { found, vague, causes };
}

/** Finds the cost of the cheapest path from each obstacle to an end (Bellman-Ford with a queue). */
function shortestPaths({ found, vague, causes }: ObstacleGraph, endCost: (of: Obstacle) => number) {
  const costs = new Map([...found].map((each) => [each, endCost(each)]));
  const costVia = (effect: Obstacle, cause: Obstacle): number => {
    const dropsData = vague.has(cause) && !vague.has(effect);
    const stepCost = 1 + positionCost * (cause.position ?? 0) + (dropsData ? vagueCost : 0);
    return stepCost + (costs.get(cause) ?? 0);
  };
  const effects = groupByEach(found, (each) => causes.get(each) ?? []);
  const queue = new Set([...found].reverse());
  for (const cause of queue) {
    queue.delete(cause);
    for (const effect of effects.get(cause) ?? []) {
      const cost = costVia(effect, cause);
      if (cost >= (costs.get(effect) ?? 0)) continue;
      costs.set(effect, cost);
      queue.add(effect);
    }
  }
  return { costs, costVia };
}

/** Drops the back edges of a depth-first search. It is iterative, because paths can be long. */
function withoutCycles<N>(
  root: N,
  successors: (node: N) => readonly N[],
): ReadonlyMap<N, readonly N[]> {
  const kept = new Map<N, readonly N[]>();
  const open = new Set<N>();
  const stack = [{ node: root, isExit: false }];
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const { node, isExit } = top;
    if (isExit) open.delete(node);
    if (kept.has(node)) continue;
    open.add(node);
    const forward = successors(node).filter((each) => !open.has(each));
    kept.set(node, forward);
    stack.push({ node, isExit: true });
    for (const next of forward.toReversed()) stack.push({ node: next, isExit: false });
  }
  return kept;
}
