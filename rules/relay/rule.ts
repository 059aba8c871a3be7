/** The refinement rule `relay`. */

import { type RefinementRule, refinement } from '../../src/rewrite/rule.ts';
import { keepsOrder, redirectable } from '../shared/conditions.ts';
import { examples } from './cases.ts';
import { relayLemma } from './conditions.ts';
import { relayCuts } from './match.ts';
import { boundedRelay } from './model.ts';

/**
 * Leaves only a relay of client messages at a member's address and moves all other clauses behind
 * it. Clients cannot be redirected, but the relay can, so this rule enables later cuts and
 * partitioning.
 *
 *     before   ok@c(x) :~ put(c, x)
 *
 *     stays    putRelayed@me(c, x) :~ put(c, x)
 *     moves    ok@c(x) :~ putRelayed(c, x)
 *
 * Soundness: an unordered channel may delay a message arbitrarily, and the relay only adds to that
 * delay (docs/theory.md#addresses).
 *
 * The conditions exclude these counterexamples:
 *
 * - `relay`: if one reader of the channel stayed in front of the relay, a client could see the
 *   effect of a message on one side and its absence on the other.
 * - `keeps-order`: relayed messages overtake each other, so `put(2)` could be processed before
 *   `put(1)` although `put` is `ordered`.
 */
export const relay: RefinementRule = refinement({
  name: 'relay',
  cites: [1],
  theorem:
    'a relayed message arrives as it would have after a longer delay on an unordered channel',
  choose: relayCuts,
  where: [redirectable, keepsOrder, relayLemma],
  bounded: boundedRelay,
  // Conditions without a rejected example: the rule relays every channel that clients send and
  // moves all readers, so `redirectable` and `relay` hold by construction.
  examples,
});
