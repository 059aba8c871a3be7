/** The whole-program pass `normalize/quorum-first`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { notOrdered } from '../../shared/channel/conditions.ts';
import {
  maybeLost,
  mayTakeLonger,
  retransmits,
  rotationBalanced,
} from '../../shared/quorum/conditions.ts';
import { examples } from './cases.ts';
import { obsoleteWhenDue, unwatchedArrival } from './conditions.ts';
import { proposeDeferrals } from './match.ts';

/**
 * Where a program waits for f + 1 of 2f + 1 replies, f + 1 members, chosen round-robin, process the
 * request immediately, and the others a second later. If they have learned by then that the command
 * is complete, they have nothing to do: an unneeded vote is never written to disk (ADR 14).
 *
 *     before   got@f(me, x) :~ copy(x), front(f)
 *     after    got@f(me, x) :~ copyTaken(x), front(f)
 *              copyTaken(x) :- copy(x), <me is in the quorum for x>
 *              copyHeld(x)  :- copy(x), <me is not>
 *              copyTaken(x) :- after 1000 since copyHeld(x)
 *
 * Every message is still sent and processed, as on a network that is slow to some members. So
 * safety and liveness are preserved, with no argument about quorums or loss. After a
 * retransmission, all members process requests immediately for a while.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that requires the message's effect in the tick of its arrival.
 * - `keeps-order`: an ordered channel, where the next message would overtake a deferred one.
 * - `may-be-lost`: a reliable channel, because a restart loses the deferred messages.
 * - `told-again`: a sender that never retransmits, so a stopped member would keep delaying
 *   commands.
 */
export const quorumFirst: PassRule = passRule({
  name: 'normalize/quorum-first',
  cites: [],
  taken: 'on-request',
  theorem:
    'a deferred message is a message still in transit, as if the network were slow to that member',
  choose: proposeDeferrals,
  where: [
    unwatchedArrival,
    notOrdered,
    maybeLost,
    retransmits,
    rotationBalanced,
    mayTakeLonger,
    obsoleteWhenDue,
  ],
  witness: () => ({ kind: 'none' }),
  // No counterexample: `takes-turns`, `may-take-longer` and `useless-later` are cost conditions.
  examples,
});
