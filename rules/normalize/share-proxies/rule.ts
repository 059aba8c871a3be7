/** The whole-program pass `normalize/share-proxies`. */

import { type PassRule, passRule, RATE_MIN } from '../../../src/rewrite/rule.ts';
import { hasMachines, notOrdered, sentOften, unwatched } from '../../shared/channel/conditions.ts';
import { boundedProxies } from '../../shared/model/detours.ts';
import {
  maybeLost,
  retransmits,
  rotationBalanced,
  sameReplies,
} from '../../shared/quorum/conditions.ts';
import { examples } from './cases.ts';
import { proposeSharedProxies } from './match.ts';

/**
 * Shares broadcast proxies among all members of a role, like the proxy leaders of Whittaker et al.,
 * "Scaling Replicated State Machines with Compartmentalization", 2021. Only one of f + 1 proposers
 * leads, so private proxies of the others would be idle.
 *
 *     before   leader -> all acceptors
 *     after    leader -> the proxy of one proposer, round-robin -> all acceptors
 *
 * Each proxy is a component of its member, so there is no new fault domain. Later rules may
 * partition it, or fuse it into the member's process. A proxied message is a slow message, or a
 * lost one if the proxy's member has stopped, so every history is a history of the original.
 * Liveness is only tested by simulation, as for `normalize/ask-quorum`.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a message to have been sent while it is at a proxy.
 * - `keeps-order`: an ordered channel, because two proxies may overtake each other.
 * - `may-be-lost`: a reliable channel, because a stopped proxy loses messages.
 * - `told-again`: a sender that never retransmits, and so never falls back to its own proxy. A
 *   command would wait forever for a stopped member that has no part in it.
 */
export const shareProxies: PassRule = passRule({
  name: 'normalize/share-proxies',
  cites: [],
  taken: 'on-request',
  theorem:
    'a message forwarded by another member is in transit or lost; retransmissions go through the sending member itself, so a stopped member does not block a command',
  choose: proposeSharedProxies,
  where: [
    sentOften(RATE_MIN),
    rotationBalanced,
    hasMachines,
    unwatched,
    notOrdered,
    maybeLost,
    retransmits,
    sameReplies,
  ],
  bounded: boundedProxies,
  // No counterexample here: `sent-often`, `takes-turns` and `has-machines` are cost conditions, and
  // `answers-alike` has one in `normalize/ask-quorum`.
  examples,
});
