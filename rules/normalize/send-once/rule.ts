/** The whole-program pass `normalize/send-once`. */

import { at } from '../../../src/base/assert.ts';
import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { changedChannel, changedSender } from '../../shared/channel/channel-use.ts';
import { collectedOrders } from '../../shared/repeats.ts';
import { examples } from './cases.ts';
import {
  nothingLost,
  plainColumns,
  repeatsHarmless,
  repeatsOften,
  restartsTogether,
} from './conditions.ts';
import { proposeSendOnce } from './match.ts';

/**
 * Makes a clause that resends the same state to another component of its member on every event send
 * each message only once.
 *
 *     before   copy@me(x) :~ get(_, _), seen(x)
 *     after    copy@me(x) :~ get(_, _), seen(x), !copySent(x)
 *              copySent(x) :+ get(_, _), seen(x)
 *              persist copySent
 *
 * A reader that persists its messages and restarts together with the sender is unaffected by a
 * duplicate (docs/correctness.md#duplicates).
 *
 * The conditions exclude:
 *
 * - `nothing-lost`: a lossy channel, where the repetitions act as retransmissions.
 * - `restarts-together`: a reader in another member, which may restart and lose the message. The
 *   original resends it on the next event (docs/correctness.md#faults).
 * - `plain-columns`: a lattice column, which would record the merge of the sent values.
 * - `repeats-harmless`: a reader that counts arrivals, `total(n + 1) :+ total(n), copy(_)`, or
 *   that passes each one on.
 */
export const sendOnce: PassRule = passRule({
  name: 'normalize/send-once',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a reader that persists its messages and restarts with its sender is unaffected by receiving one again',
  choose: proposeSendOnce,
  where: [nothingLost, restartsTogether, plainColumns, repeatsHarmless, repeatsOften],
  witness: (match) => {
    const { channel, sent: record } = match.change;
    const reader = at(changedChannel(match).readers, 0).role;
    const role = changedSender(match).role.name;
    return { kind: 'sent-once', role, channel, record, orders: collectedOrders(reader, channel) };
  },
  // No counterexample: `repeats-often` is a cost condition.
  examples,
});
