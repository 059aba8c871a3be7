/** The refinement rule `partition/sealing`. */

import {
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/rewrite/rule.ts';
import { redirectable, stutterInsensitivity } from '../../shared/conditions.ts';
import {
  coHashed,
  keepsOrder,
  keyedInputs,
  mayBeLost,
  messagesCarryKey,
  replicatedAlike,
  restoredAlike,
} from '../../shared/coordinator/conditions.ts';
import { coordinatorProposals } from '../../shared/coordinator/match.ts';
import { boundedSealing } from '../../shared/model/partial.ts';
import { examples } from './cases.ts';
import { sumsAddUp } from './conditions.ts';

/**
 * Partitions a component that sends a sealed set: some facts, and a seal that states how many there
 * are. The receiver waits for that many facts, so each partition can send its own (ADR 9).
 *
 *     before        size(count<k> default 0 over asks()) :- asks(), cell(k, n)
 *                   total@c(s) :~ size(s), client(c)
 *                   item@c(k, n) :~ asks(), cell(k, n), client(c)
 *
 *     partitions    send their own `item` facts; send their share of `size` to the coordinator
 *     coordinator   broadcasts `asks` in a barrier round; adds up the shares; sends `total`
 *
 * Soundness: the request is a replicated input, as in `partition/partial`. All partitions are
 * locked during its round, so their shares belong to one tick of the original, and the sum is the
 * seal of that tick. Only sending clauses may read the sum. If each partition sealed its own share,
 * a new Paxos leader would mistake part of an acceptor's log for all of it and reassign an occupied
 * slot (docs/theory.md#partitioning).
 *
 * The conditions are those of `partition/partial`. One more excludes these counterexamples:
 *
 * - `sums-add-up`: `count<n>` counts a value twice if two partitions hold it. An aggregate that no
 *   replicated input triggers has no round in which to collect the shares.
 */
export const partitionSealing: RefinementRule = refinement({
  name: 'partition/sealing',
  cites: [1],
  theorem:
    'all partitions are locked during a barrier round, so their shares belong to one tick of the original, and their sum is the seal that the original sends in that tick; the rest is as for partial partitioning (technical report, B.4, with the sum computed by the sender instead of the receiver)',
  choose: sealedPartitionings,
  where: [
    redirectable,
    keyedInputs,
    replicatedAlike,
    stutterInsensitivity,
    keepsOrder,
    messagesCarryKey,
    sumsAddUp,
    mayBeLost,
    restoredAlike,
    coHashed,
  ],
  bounded: boundedSealing,
  // Conditions without a rejected example here are covered by `partition/partial`: `redirectable`,
  // `keyed-inputs`, `replicated-alike`, `stutter-insensitive`, `keeps-order`, `messages-carry-key`,
  // `restored-alike` and `co-hashing`.
  examples,
});

/** Proposes the splits in which an output reads an aggregate across partitions. */
function* sealedPartitionings(site: Site): Iterable<Proposal> {
  yield* coordinatorProposals(site, ({ sums }) => sums.length > 0);
}
