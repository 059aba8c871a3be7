/** The whole-program pass `normalize/broadcast-tree`. */

import { type PassRule, passRule, RATE_MIN } from '../../../src/optimizer/rewrite/rule.ts';
import {
  hasMachines,
  sentOften,
  sentTogether,
  unwatched,
} from '../../shared/channel/conditions.ts';
import { examples } from './cases.ts';
import { lostWithBranch, soleSender, worthATree } from './conditions.ts';
import { proposeTrees } from './match.ts';

/**
 * Sends a broadcast to n receivers through about √n branches, which are new processes of the
 * sending member. Each receiver belongs to one branch, and a branch forwards the sender's ticks in
 * order. So an `ordered` channel keeps its order, which partitioning by a key would not achieve.
 *
 *     before   feed -> 4 readers
 *     after    feed -> 2 branches -> 2 readers each
 *
 * By induction on the sender's ticks, a branch sends its receivers the same messages in the same
 * order, only later. If the member crashes, the branch sends a prefix of them. In the original, the
 * channel was slow or lost the rest.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a message to have been sent while it waits at a branch.
 * - `sent-together`: a clause over state, which sends only new facts.
 * - `may-be-lost`: a reliable channel, because a crash loses the messages held by a branch.
 * - `said-in-one-place`: a second sender such as `copy@r(9) :~ put(2), reader(r)`, whose messages
 *   would overtake those held by a branch.
 */
export const broadcastTree: PassRule = passRule({
  name: 'normalize/broadcast-tree',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a message held by a branch is a message in transit, and each receiver gets its messages from one branch in the order of the sender',
  choose: proposeTrees,
  where: [
    worthATree,
    sentOften(RATE_MIN),
    hasMachines,
    unwatched,
    sentTogether,
    lostWithBranch,
    soleSender,
  ],
  witness: ({ change }) => change.witness,
  // No counterexample: `worth-a-tree`, `sent-often` and `has-machines` are cost conditions.
  examples,
});
