/** The whole-program pass `normalize/split-message`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { notOrdered, readAsPresent, senderDecides } from '../../shared/channel/conditions.ts';
import { examples } from './cases.ts';
import { sentByKind, takesOneKind, watchedByKind } from './conditions.ts';
import { proposeSplits } from './match.ts';

/**
 * Splits a channel that carries two kinds of message, each with its own readers, into two channels.
 * The readers can then be decoupled, and partitioned by different keys.
 *
 *     before   entry@b(c, 0, x) :~ put(c, x), books(b)        paid(x) :- entry(_, 0, x)
 *     after    entryPaid@b(c, 0, x) :~ put(c, x), books(b)    paid(x) :- entryPaid(_, 0, x)
 *
 * Every message is sent, delivered and lost as before. Its new channel name only encodes a
 * predicate that its readers test anyway.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant about messages of both kinds.
 * - `read-as-present`: a negation of the channel, which would see only one kind.
 * - `keeps-order`: an ordered channel, because two channels have no common order.
 * - `sender-decides`: a sender that computes the kind by aggregation.
 * - `takes-one-kind`: a reader of both kinds, such as `entry(c, k, x), k < 2`.
 */
export const splitMessage: PassRule = passRule({
  name: 'normalize/split-message',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'every message is sent, delivered and lost as before, on a channel that encodes a predicate which its readers test anyway',
  choose: proposeSplits,
  where: [watchedByKind, readAsPresent, notOrdered, senderDecides, takesOneKind, sentByKind],
  witness: ({ change: { channel, images } }) => ({ kind: 'mapping', channel, images }),
  // No counterexample: if `sent-by-kind` rejects a sender of both kinds, the next proposal divides
  // that sender in two.
  examples,
});
