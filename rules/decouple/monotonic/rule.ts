/** The refinement rule `decouple/monotonic`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import {
  keepsOrder,
  lateSendsMayBeLost,
  redirectable,
  stayIndependent,
} from '../../shared/conditions.ts';
import { examples } from './cases.ts';
import { inputsPersist, latticesLawful, moveMonotonic, singleSender } from './conditions.ts';
import { monotonicCuts } from './match.ts';

/**
 * Monotonic decoupling: sends a message from a separate process that keeps copies of the relations
 * it is derived from.
 *
 *     before   told@c(x) :~ asked(c), known(x)
 *
 *     stays    askedForward@me(c) :~ asked(c)
 *              knownForward@me(x) :~ known(x)
 *     moves    persists both forwards, and
 *              told@c(x) :~ askedForwardKept(c), knownForwardKept(x)
 *
 * Soundness: persistent facts may arrive late and in any order. A monotonic component derives no
 * more from a subset of its inputs than from all of them, and a message that it derives late looks
 * like a late message of the original. This is the CALM theorem (Hellerstein and Alvaro, "Keeping
 * CALM", CACM 2020).
 *
 * The conditions exclude these counterexamples:
 *
 * - `inputs-last`: with `s :+ s, !t()`, a moved `ans@c(k) :~ q(k), s(k)` would answer from a fact
 *   that the original has deleted. Events cannot be copied either: two events of one tick may
 *   arrive in different ticks, and events of different ticks would be stored together.
 * - `monotonic(move)`: `told@c(count<x>)` would report counts of incomplete copies.
 * - `keeps-order`: copies arrive in any order, which would reorder an `ordered` channel.
 * - `said-in-one-place`: if a staying clause sends the same message, the original sends it once per
 *   tick and the two processes send it twice.
 * - `may-be-lost`: a crash loses the forwards in flight, and with them the moved message.
 */
export const decoupleMonotonic: RefinementRule = refinement({
  name: 'decouple/monotonic',
  cites: [1],
  theorem:
    'a monotonic component whose inputs only grow derives the same facts from any late and reordered delivery as from timely delivery, only later (technical report, A.2; the CALM theorem)',
  choose: monotonicCuts,
  where: [
    redirectable,
    stayIndependent,
    inputsPersist,
    moveMonotonic,
    keepsOrder,
    singleSender,
    lateSendsMayBeLost,
    latticesLawful,
  ],
  witness: () => ({ kind: 'lagging' }),
  // Conditions without a rejected example: the moved clause only reads new copies and sends, so
  // `redirectable` and `independent(stay, move)` hold by construction.
  // `lattice-laws` has its counterexample in test/optimizer/lattice/laws.test.ts.
  examples,
});
