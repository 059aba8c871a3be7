/** The whole-program pass `normalize/push-projection`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { notOrdered, notRouted } from '../../shared/channel/conditions.ts';
import { examples } from './cases.ts';
import {
  columnUnwatched,
  keepsGroups,
  keepsPartitioningKey,
  oneMessageEach,
} from './conditions.ts';
import { proposeProjections } from './match.ts';

/**
 * Removes a channel column that no clause reads.
 *
 *     reader   got@c(x) :~ copy(c, x, _)
 *     before   copy@n(c, x, y) :~ put(c, x), store(n), y = hash(x)
 *     after    copy@n(c, x) :~ put(c, x), store(n)
 *
 * The readers get the same bindings. Messages that differ only in the column merge, which is sound
 * if they were sent in one tick, because the original may deliver them together.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that refers to the column.
 * - `not-routed`: a channel that is routed by the column.
 * - `keeps-groups`: an aggregate that groups by the column, or whose default is in the column.
 * - `keeps-order`: an ordered channel, whose messages of one tick are sorted by their columns.
 * - `one-message-each`: `copy@n(c, 0, x) :~ seen(c, x), store(n)`. After `seen(c, 1)` and then
 *   `seen(c, 2)`, it would send `copy(c, 0)` only once, which a counting reader observes.
 */
export const pushProjection: PassRule = passRule({
  name: 'normalize/push-projection',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'readers get the same bindings without the column; messages that merge were sent in one tick and could have been received in one',
  choose: proposeProjections,
  where: [
    columnUnwatched,
    notRouted,
    keepsGroups,
    notOrdered,
    oneMessageEach,
    keepsPartitioningKey,
  ],
  witness: ({ change: { channel } }) => ({
    kind: 'mapping',
    channel,
    images: [{ channel, where: [] }],
  }),
  // No counterexample: `keeps-spread` is a cost condition.
  examples,
});
