/** The whole-program pass `normalize/push-semi-join`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { readAsPresent, senderDecides, unwatched } from '../../shared/channel/conditions.ts';
import { examples } from './cases.ts';
import { readersJoin } from './conditions.ts';
import { proposeSemiJoins } from './match.ts';

/**
 * Semi-join reduction across a channel: if every reader joins the messages with a static table, the
 * senders get a copy of the table and drop the messages that match no row.
 *
 *     reader   big@c(x) :~ copy(c, x), wanted(x, y), x >= y
 *     before   copy@n(c, x) :~ put(c, x), store(n)
 *     after    copy@n(c, x) :~ put(c, x), store(n), wanted(x, least), x >= least
 *
 * A message that matches no row has the effect of an empty tick, as in `normalize/push-selection`.
 * The table must be static: a fact that the reader derives later could match a message in transit.
 * Even a sender that supplied all of that state would know it only until it restarts.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a dropped message.
 * - `read-as-present`: a reader that observes one by negation.
 * - `sender-decides`: an aggregating sender, whose body has no value to join.
 * - `every-reader-asks`: a second reader that uses messages without the join.
 */
export const pushSemiJoin: PassRule = passRule({
  name: 'normalize/push-semi-join',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a message that joins no row has the effect of an empty tick, so a history without it is a history in which it arrives in a tick of its own',
  choose: proposeSemiJoins,
  where: [unwatched, readAsPresent, senderDecides, readersJoin],
  witness: ({ change: { channel, row } }) => ({
    kind: 'mapping',
    channel,
    images: [{ channel, where: row.conditions, joins: { table: row.of.name, args: row.args } }],
  }),
  examples,
});
