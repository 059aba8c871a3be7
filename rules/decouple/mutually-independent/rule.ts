/** The refinement rule `decouple/mutually-independent`. */

import { type RefinementRule, refinement } from '../../../src/rewrite/rule.ts';
import {
  keepsOrder,
  mutualIndependence,
  ownsState,
  redirectable,
  stutterInsensitivity,
} from '../../shared/conditions.ts';
import { examples } from './cases.ts';
import { nonInterferenceLemma } from './conditions.ts';
import { groupCuts } from './match.ts';
import { boundedMutuallyIndependent } from './model.ts';

/**
 * Puts two unrelated groups of clauses on separate processes. No message is added; senders address
 * the process that reads their channel.
 *
 *     before   ask@p(c, id) :~ req(c, id), member(p)
 *              votes(src, id) :- vote(src, _, id)
 *
 *     stays    ask@p(c, id) :~ req(c, id), member(p)
 *     moves    votes(src, id) :- vote(src, _, id)
 *
 * Soundness: neither component reads what the other reads or derives. Their inputs are disjoint, so
 * every interleaving of their ticks is an order in which a single process could have received those
 * inputs. Timers count as inputs (docs/theory.md#decoupling, docs/theory.md#timers).
 *
 * The conditions exclude these counterexamples:
 *
 * - `mutually-independent`: if both sides read `in`, then `o@c(x) :~ in(x)` could answer before the
 *   other side has received `in(x)`.
 * - `stutter-insensitive`: `ticks(n + 1) :+ ticks(n)` counts ticks, which would reveal that the two
 *   processes have separate clocks (docs/theory.md#stuttering).
 * - `keeps-order`: two processes that send on one `ordered` channel have no common order.
 */
export const decoupleMutuallyIndependent: RefinementRule = refinement({
  name: 'decouple/mutually-independent',
  cites: [1],
  theorem:
    'two stutter-insensitive components without common references, each with its own clock, process their inputs in an order that is also possible with a single clock (technical report, A.1)',
  choose: groupCuts,
  where: [
    redirectable,
    mutualIndependence,
    ownsState,
    stutterInsensitivity,
    keepsOrder,
    nonInterferenceLemma,
  ],
  bounded: boundedMutuallyIndependent,
  // Conditions without a rejected example: the matcher proposes groups with disjoint names and
  // leaves the group that clients address in place, so `redirectable`, `owns-its-state` and both
  // forms of `mutually-independent` hold by construction.
  examples,
});
