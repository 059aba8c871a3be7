/** The whole-program pass `normalize/take-once`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { examples } from './cases.ts';
import {
  derivedUnwatched,
  newFactsRare,
  plainColumns,
  repeatsHarmless,
  resolveChange,
} from './conditions.ts';
import { proposeTakeOnce } from './match.ts';
import { collectedOrders } from './orders.ts';

/**
 * Derives a persisted fact from a channel only if it is new. Replies often repeat a value, such
 * as the highest epoch that a store has seen. After this pass, asymmetric decoupling can move the
 * clauses that count replies, and forward only a new epoch (a *nack*) instead of every reply.
 *
 *     before   seen(e) :- kept(_, e)
 *     after    seenNews(e) :- kept(_, e), !seenTold(e)
 *              seen(e) :- seenNews(e)
 *              seenTold(e) :+ seenNews(e)
 *              seenTold(e) :+ seenTold(e), !seenNews(_)
 *
 * Deriving a fact that is still present changes nothing, and neither does deriving one that has
 * been garbage-collected for good. Each new fact replaces the record, so that holds at most the facts
 * of one batch. A fact that the record has lost is derived again, as in the original.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs the fact in the tick of each message.
 * - `plain-columns`: a lattice column, which would record the merge of the derived values.
 * - `repeats-harmless`: `persist seen(e) until reset()`, where the next reply restores the fact.
 */
export const takeOnce: PassRule = passRule({
  name: 'normalize/take-once',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'deriving a fact again has no effect while it is persisted, and no consequences once it is garbage-collected for good',
  choose: proposeTakeOnce,
  where: [derivedUnwatched, plainColumns, newFactsRare, repeatsHarmless],
  keepsBatches: true,
  witness: (match) => {
    const { role, before, deriving, derived: record } = resolveChange(match);
    const { relation } = deriving.head;
    const orders = collectedOrders(before, relation);
    return { kind: 'derived-once', role, relation, record, orders };
  },
  // No counterexample: `news-are-rare` is a cost condition.
  examples,
});
