/**
 * What is left to decide once an answer is known: the graph without what no better answer has, made smaller again
 * and again until nothing changes.
 */
import type { Budget } from './budget.ts';
import { rootsWithoutTerm } from './cheapest-trees.ts';
import { type ChoiceGraph, usersOf } from './choice-graph.ts';
import { costsBelow } from './distances.ts';
import { type Reduced, reduce } from './reduce.ts';
import type { Selection } from './selection.ts';
import { tighten } from './tighten.ts';

export type Presolved =
  /** No answer costs less than the limit. */
  { readonly kind: 'closed' } | Remainder;

export type Remainder = Reduced & {
  readonly kind: 'open';
  /** No answer costs less than this or the limit. */
  readonly bound: number;
};

const roundsMax = 20;

/** Answers that cost `limit` or more may be lost. */
export function presolve(given: ChoiceGraph, limit: number, budget: Budget): Presolved {
  let graph: ChoiceGraph = { ...given, costs: costsBelow(given, usersOf(given), limit) };
  let offset = 0;
  let bound = 0;
  const lifts: ((selection: Selection) => Selection)[] = [];
  for (let round = 0; round < roundsMax; round++) {
    if (rootsWithoutTerm(graph).length > 0) return { kind: 'closed' };
    budget.spend(graph.children.length * 4);
    const reduced = reduce(graph);
    lifts.push(reduced.lift);
    offset += reduced.offset;
    bound = Math.max(bound, offset);
    if (bound >= limit) return { kind: 'closed' };
    graph = reduced.graph;
    if (graph.classCount === 0 || budget.isSpent) break;
    const tightened = tighten(graph, limit - offset, budget);
    bound = Math.max(bound, offset + tightened.bound);
    if (bound >= limit) return { kind: 'closed' };
    if (!tightened.hasChanged) break;
    graph = tightened.graph;
  }
  const lift = (selection: Selection): Selection =>
    lifts.reduceRight((lifted, next) => next(lifted), selection);
  return { kind: 'open', graph, offset, bound, lift };
}
