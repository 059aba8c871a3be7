/** The whole-program pass `normalize/push-aggregation`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import {
  channelReliable,
  notOrdered,
  notRouted,
  sentTogether,
} from '../../shared/channel/conditions.ts';
import { examples } from './cases.ts';
import {
  bestIsEnough,
  bestReadAsPresent,
  carriersUnwatched,
  repeatsHarmless,
} from './conditions.ts';
import { proposeAggregations } from './match.ts';
import { aggregationWitness } from './witness.ts';

/**
 * Pushes a reader's `min` or `max` to the sender. Of the messages of one tick that differ only in
 * the aggregated columns, only the best is sent.
 *
 *     reader   top(k, max<x>) :- copy(k, x)
 *     before   copy@n(k, x) :~ get(_, k), all(k, x), store(n)
 *     after    copyFolded(k, max<x>) :- get(_, k), all(k, x)
 *              copy@n(k, x) :~ copyFolded(k, x), store(n)
 *
 * The original may deliver the messages of one tick together, and then the best of them has the
 * same effect as all of them.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a dominated message.
 * - `read-as-present`: a reader that observes one by negation, `!copy(_, 2)`.
 * - `sent-together`: a clause over state, which would resend a worse value after a deletion.
 * - `nothing-lost`: a lossy channel, where a worse message could arrive if the best is lost.
 * - `not-routed`: routing by an aggregated column, where each partition has its own best.
 * - `keeps-order`: an ordered channel, where another group's message may lie between the two.
 * - `repeats-harmless`: a worse message that a later tick resends, and that must then arrive alone.
 * - `best-is-enough`: a reader that also uses the individual messages.
 */
export const pushAggregation: PassRule = passRule({
  name: 'normalize/push-aggregation',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'messages sent in one tick may be received in one tick, where the best of them has the same effect as all of them',
  choose: proposeAggregations,
  where: [
    carriersUnwatched,
    bestReadAsPresent,
    sentTogether,
    channelReliable,
    notRouted,
    notOrdered,
    repeatsHarmless,
    bestIsEnough,
  ],
  witness: aggregationWitness,
  examples,
});
