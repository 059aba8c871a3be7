/** The refinement rule `decouple/monotonic-parts`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import { keepsOrder, lateSendsMayBeLost, mutualIndependence } from '../../shared/conditions.ts';
import { latticesLawful, singleSender } from '../../shared/monotonic.ts';
import { examples } from './cases.ts';
import { joinsOnlyPersistent, lateMonotonic, unwatched } from './conditions.ts';
import { monotonicPartsCuts } from './match.ts';

/**
 * Puts relations that no clause reads together on two processes, even if they are mutually
 * recursive. Each process forwards what it derives for the other, and the other persists it.
 *
 *     before   owner(x + 2) :- member(x), x < 3
 *              member(x + 2) :- owner(x), x < 5
 *
 *     stays    ownerForward@me(x) :~ member(x), x < 3
 *              member(x + 2) :- memberForward(x)
 *     moves    owner(x + 2) :- ownerForward(x)
 *              memberForward@me(x) :~ owner(x), x < 5
 *
 * A clause stays with the relations that it reads, so no relation is copied, and each side can
 * later be partitioned by its own key.
 *
 * Soundness: persistent facts may arrive late and in any order, and monotonic components derive
 * from them what the original derives, only later (the CALM theorem;
 * docs/explanations/correctness.md#decoupling).
 *
 * The conditions exclude these counterexamples:
 *
 * - `meets-what-lasts`: with `told@c(x) :~ ask(c, x), member(x)`, a client that has received
 *   `owns(x)` asks for a consequence of it and never gets an answer, because `ask` arrives before
 *   the `member` fact.
 * - `monotonic(late)`: `!owner(x)` holds until the late fact has arrived.
 * - `unwatched`: an invariant over both sides fails while a forward is in flight.
 * - `keeps-order`, `said-in-one-place`, `may-be-lost`: as for `decouple/monotonic`.
 */
export const decoupleMonotonicParts: RefinementRule = refinement({
  name: 'decouple/monotonic-parts',
  cites: [1],
  theorem:
    'two monotonic components that persist what they send each other derive the same facts as the original from any late and reordered delivery, only later (technical report, A.5; the CALM theorem)',
  choose: monotonicPartsCuts,
  where: [
    mutualIndependence,
    joinsOnlyPersistent,
    lateMonotonic,
    keepsOrder,
    singleSender,
    lateSendsMayBeLost,
    unwatched,
    latticesLawful,
  ],
  witness: () => ({ kind: 'lagging' }),
  // `mutually-independent` has no rejected example, because the matcher proposes sides with disjoint
  // references.
  // `lattice-laws` has its counterexample in test/optimizer/lattice/laws.test.ts.
  examples,
});
