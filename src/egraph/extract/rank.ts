/**
 * Answers from the best on (Lawler 1972). Every other answer differs from a given one at some class first, in an order
 * that names a class before those it needs: one set of answers for each class, of which each is searched by itself.
 */
import TinyQueue from 'tinyqueue';
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type Answer, type ChooseOptions, chooseByBranching } from './choose.ts';
import { judgeSelection } from './selection.ts';

export type Found = Extract<Answer, { readonly kind: 'found' }>;

/** The answers with these costs of nodes, some of them infinite, and the best of them. */
type Family = { readonly costs: Float64Array; readonly best: Found; readonly number: number };

/**
 * Different answers by increasing cost; two differ if some class that both reach has another node. Options count for
 * each search. An answer is optimal if none that comes later can cost less.
 */
export function* rankedAnswers(
  graph: ChoiceGraph,
  options: ChooseOptions = {},
): Generator<Found, void, void> {
  const families = new TinyQueue<Family>(
    [],
    (a, b) => a.best.cost - b.best.cost || a.number - b.number,
  );
  let number = 0;
  const add = (costs: Float64Array): void => {
    const best = chooseByBranching({ ...graph, costs }, options);
    if (best.kind === 'found') families.push({ costs, best, number: number++ });
  };
  add(graph.costs);
  for (let family = families.pop(); family !== undefined; family = families.pop()) {
    const { best } = family;
    const bound = families.data.reduce(
      (least, { best: { bound: other } }) => Math.min(least, other),
      best.bound,
    );
    yield { ...best, bound, isOptimal: best.isOptimal && bound >= best.cost };
    const judged = judgeSelection(graph, best.selection);
    if (judged.kind === 'invalid') return;
    const fixed = family.costs.slice();
    for (const id of judged.order.toReversed()) {
      const chosen = at(best.selection, id);
      const differing = fixed.slice();
      differing[chosen] = Number.POSITIVE_INFINITY;
      add(differing);
      for (let node = at(graph.nodeStart, id); node < at(graph.nodeStart, id + 1); node++) {
        if (node !== chosen) fixed[node] = Number.POSITIVE_INFINITY;
      }
    }
  }
}
