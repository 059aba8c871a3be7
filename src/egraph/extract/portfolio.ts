/**
 * Good answers quickly: a tree is refined, the graph loses what no better answer has, and in what is left trees
 * under several measures are refined and single choices forced.
 */
import { Prng } from '../../base/prng.ts';
import { at } from '../ints.ts';
import type { Budget } from './budget.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import { type ChoiceGraph, usersOf } from './choice-graph.ts';
import { valueAt } from './numbers.ts';
import { presolve, type Remainder } from './presolve.ts';
import { priceOf } from './prices.ts';
import { type Priced, Refiner } from './refine.ts';
import { judgeSelection, type Selection } from './selection.ts';

export type Searched = {
  readonly best: Priced;
  /** No answer costs less. */
  readonly bound: number;
  /** What may still hold a better answer. */
  readonly rest: Remainder | undefined;
};

/** Every root must have a finite term. */
export function searchPortfolio(graph: ChoiceGraph, budget: Budget, seed: number): Searched {
  const refiner = new Refiner(graph, budget);
  const first = refiner.refine(cheapestTrees(graph).selection);
  const open = presolve(graph, first.cost, budget);
  if (open.kind === 'closed') return { best: first, bound: first.cost, rest: undefined };
  const start = bestStart(open.graph, first.cost - open.offset, budget);
  const found = force(open, start, budget, Prng.fromSeed(seed));
  const cost = found.cost + open.offset;
  const best = cost < first.cost ? { selection: open.lift(found.selection), cost } : first;
  if (open.bound >= best.cost) return { best, bound: best.cost, rest: undefined };
  return { best, bound: open.bound, rest: open };
}

/** What a node pays for its children besides the dearest: nothing, a part, or all. */
const sumShares = [1, 0.5, 0.1, 0];
const iterationsMax = 200;

function bestStart(graph: ChoiceGraph, target: number, budget: Budget): Priced {
  const users = usersOf(graph);
  const refiner = new Refiner(graph, budget);
  const starts = function* (): Iterable<Selection> {
    for (const sumShare of sumShares) yield cheapestTrees(graph, { users, sumShare }).selection;
    // What a choice adds to the bound says more than its cost where classes are shared.
    const { surcharges } = priceOf(graph, { target, iterationsMax });
    const costs = surcharges.map((extra, node) => extra + valueAt(graph.costs, node) / 100);
    yield cheapestTrees(graph, { users, costs }).selection;
  };
  let best: Priced | undefined;
  for (const start of starts()) {
    const found = refiner.refine(start);
    if (best === undefined || found.cost < best.cost) best = found;
    if (budget.isSpent) break;
  }
  return best ?? { selection: new Int32Array(0), cost: 0 };
}

/** Forced choices without gain after which the search ends, for each class. */
const patience = 10;

/** Gives a random class of the answer another node, and refines around it, then everywhere. */
function force(
  { graph, offset, bound }: Remainder,
  start: Priced,
  budget: Budget,
  prng: Prng,
): Priced {
  const { nodeStart, classCount } = graph;
  const refiner = new Refiner(graph, budget);
  let best = start;
  let current = start;
  for (let idle = 0; idle < patience * classCount && !budget.isSpent; idle++) {
    if (best.cost + offset <= bound) break;
    const judged = judgeSelection(graph, current.selection);
    if (judged.kind === 'invalid') break;
    const id = prng.pick(judged.order);
    const first = at(nodeStart, id);
    const node = first + prng.below(at(nodeStart, id + 1) - first);
    const forced = refiner.forced(current.selection, id, node);
    if (forced === undefined) continue;
    const found = refiner.refine(refiner.refine(forced, id).selection);
    if (found.cost <= current.cost) current = found;
    if (found.cost < best.cost) {
      best = found;
      idle = 0;
    }
  }
  return best;
}
