/** The whole-program pass `normalize/push-total`. */

import {
  type PassCondition,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import { changedChannel, changedSender } from '../../shared/channel/channel-use.ts';
import {
  channelReliable,
  notOrdered,
  notRouted,
  unwatchedAtoms,
} from '../../shared/channel/conditions.ts';
import { groupDeterminesFacts } from '../../shared/channel/pre-aggregation.ts';
import { examples } from './cases.ts';
import { proposeTotals, type TotalPushdown } from './match.ts';

/** No invariant mentions the channel, even in a premise, because its messages now carry totals. */
const channelUnmentioned: PassCondition<TotalPushdown> = unwatchedAtoms(
  ({ channel }, { relation }) => relation === channel,
);

/**
 * Pushes a `count` or `sum` from a channel's only reader to its only sender, which then sends one
 * total per group.
 *
 *     before   line@n(k, part, x) :~ put(_, k), parts(k, part, x), store(n)
 *              weight(k, sum<x, part>) :- line(k, part, x)
 *     after    lineFolded(k, sum<x, part>) :- put(_, k), parts(k, part, x)
 *              line@n(k, x) :~ lineFolded(k, x), store(n)
 *              weight(k, lineTotal) :- line(k, lineTotal)
 *
 * The original may deliver the messages of one tick together, and then computes the same total.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant about the individual messages.
 * - `nothing-lost`: a lossy channel, where part of a group could arrive.
 * - `not-routed`: routing by an aggregated column, where each partition has its own total.
 * - `keeps-order`: an ordered channel, where the messages of groups may interleave.
 * - `group-says-all`: a group that is sent again with other facts. The reader of {1, 2} and {2, 3}
 *   adds 2 once, which it could not do from the totals 3 and 5.
 */
export const pushTotal: PassRule = passRule({
  name: 'normalize/push-total',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'messages sent in one tick may be received in one tick; a group that is sent twice has the same facts and the same total',
  choose: proposeTotals,
  where: [channelUnmentioned, channelReliable, notRouted, notOrdered, groupDeterminesFacts],
  witness: (match) => {
    const { channel, operator, of, columns, totalColumn } = match.change;
    const all = [...changedChannel(match).channel.columns.keys()];
    const groups = all.filter((column) => !columns.includes(column));
    const role = changedSender(match).role.name;
    const results = [totalColumn];
    return { kind: 'combined', role, channel, operator, groups, of, results, orders: {} };
  },
  examples,
});
