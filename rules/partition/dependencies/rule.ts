/** The refinement rule `partition/dependencies`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import { keepsOrder, ownMessagesStay } from '../../shared/conditions.ts';
import {
  keyedInputs,
  messagesCarryKey,
  onKeyedPart,
  partitionWitness,
} from '../../shared/partitioning.ts';
import { examples } from './cases.ts';
import { dependencyLemma, totalKeys } from './conditions.ts';
import { functionPartitionings } from './match.ts';

/**
 * Partitions a component by functions of columns, for cases in which no plain columns agree.
 *
 *     before   cell(hash(x), x) :- put(_, _, x)
 *              answer@c(k, x) :~ ask(c, k), cell(k, x)
 *
 *     after    the same clauses on every partition; senders route `ask` by `k` and `put` by `hash(x)`
 *
 * Candidate functions come from shared variables, from inheritance through the clauses that derive
 * a relation, and from the declared dependencies of functions (technical report, B.2).
 *
 * Soundness: as for `partition/co-hashing`. The proof may use equations between columns, and each
 * of them is proved for every clause that derives the relation.
 *
 * The conditions are those of `partition/co-hashing`, with two changes that exclude these
 * counterexamples:
 *
 * - `dependencies`: if one clause joins on `hash(x)` and another on `x`, two facts that derive
 *   something together may be on different partitions.
 * - `total-keys`: the key `x / k` is undefined for `k = 0`, so such a message would reach no
 *   partition.
 */
export const partitionDependencies: RefinementRule = refinement({
  name: 'partition/dependencies',
  cites: [1],
  theorem:
    'if the key functions are total and agree on all facts of every proof tree, facts that meet are on one partition, and each partition derives what the original derives from its share (technical report, B.2)',
  choose: functionPartitionings,
  where: [
    onKeyedPart(keyedInputs),
    keepsOrder,
    ownMessagesStay,
    onKeyedPart(messagesCarryKey),
    totalKeys,
    onKeyedPart(dependencyLemma),
  ],
  keepsBatches: true,
  witness: partitionWitness,
  // `own-messages-stay` is shared with `partition/co-hashing`, and tested there.
  examples,
});
