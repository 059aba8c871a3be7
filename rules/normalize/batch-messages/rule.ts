/** The whole-program pass `normalize/batch-messages`. */

import { type PassRule, passRule } from '../../../src/rewrite/rule.ts';
import {
  channelReliable,
  sentOften,
  sentTogether,
  unwatched,
} from '../../shared/channel/conditions.ts';
import { boundedBatches } from '../../shared/model/detours.ts';
import { examples } from './cases.ts';
import { duplicatesHarmless } from './conditions.ts';
import { proposeBatches } from './match.ts';

/**
 * Sends all messages from one clause to one receiver in a tick as a single list. The receiver
 * unpacks the list in the tick in which it arrives. No message waits for a batch to fill.
 *
 *     before   line@p(k, part) :~ put(k), kit(k, part), packer(p)
 *     after    lineBatch@p(collect<k, part>, choose<k, part>) :~ put(k), kit(k, part), packer(p)
 *
 * Every run is a run of the original in which those messages arrive together. The pass is used only
 * on request, because a batch must fit in one frame of the runtime, and the saving depends on
 * whether the transport already coalesces writes.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs the old channel's messages.
 * - `sent-together`: a clause over state, `line@p(k, part) :~ seen(k), ..`. It sends only new
 *   facts, but the list would contain all of them again.
 * - `nothing-lost`: a lossy channel, where one loss would drop the whole batch.
 * - `repeats-harmless`: a reader that counts arrivals.
 */
export const batchMessages: PassRule = passRule({
  name: 'normalize/batch-messages',
  cites: [],
  taken: 'on-request',
  theorem:
    'the messages of a batch were sent in one tick, and the original may also deliver them in one tick',
  choose: proposeBatches,
  where: [sentOften(2), unwatched, sentTogether, channelReliable, duplicatesHarmless],
  bounded: boundedBatches,
  // No counterexample: `sent-often` is a cost condition.
  examples,
});
