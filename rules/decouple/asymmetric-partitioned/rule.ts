/** The refinement rule `decouple/asymmetric-partitioned`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import {
  deltasRequireInput,
  mayBeHeldBack,
  moveIndependent,
  nothingOnDisk,
} from '../../shared/batching/conditions.ts';
import { redirectable } from '../../shared/conditions.ts';
import { protocolWitness } from '../../shared/cut.ts';
import { examples } from './cases.ts';
import {
  coHashed,
  deltasOfOneKey,
  keepsOrder,
  keyedInputs,
  mayBeLost,
  messagesCarryKey,
  replicatedAlike,
} from './conditions.ts';
import { keyedCuts } from './match.ts';

/**
 * Asymmetric decoupling onto several processes: moves an upstream component as
 * `decouple/asymmetric` does, and partitions it by a key.
 *
 *     before   alarm(k) :- report(_, k, x), x > 1
 *              ranks(n) :- raise(_, n)
 *              raised(k) :- alarm(k)
 *
 *     moves    partitioned by `k`: derives `alarm` and sends it in one batch stream per key;
 *              keeps a copy of `ranks`
 *     stays    applies complete batches, in order within each key;
 *              broadcasts `raise`, which has no key, in barrier rounds;
 *              raised(k) :- alarm(k)
 *
 * Soundness: between barrier rounds, facts of different keys never meet, so the argument of
 * `decouple/asymmetric` applies to each key, and an output waits only for the batches of its own
 * key. Channels without a key are replicated inputs, as in `partition/partial`, with the staying
 * component as coordinator. A partition confirms the lock only when all its batches are
 * acknowledged. If it confirmed at once, a client could see the round, query the staying component,
 * find an earlier batch missing, and only then receive an output from before the round.
 *
 * The conditions are those of `decouple/asymmetric` for the cut and those of `partition/partial`
 * for the moved component. One more excludes this counterexample:
 *
 * - `news-of-one-key`: with `alarm(k) :- raise(_, n), seen(k, n)`, one replicated input would
 *   produce batches for many keys. They would be applied in separate ticks, whereas the original
 *   derives all of them in one.
 */
export const decoupleAsymmetricPartitioned: RefinementRule = refinement({
  name: 'decouple/asymmetric-partitioned',
  cites: [1],
  theorem:
    'the ticks of the staying component, the barrier rounds (during which no batch is in flight) and the ticks of each key, placed where its latest batch was applied, form a run of the original, because keys share only the replicated inputs, so between rounds each key is a moved component of its own (technical report, A.5 and B.3, which have a single stream)',
  choose: keyedCuts,
  where: [
    redirectable,
    moveIndependent,
    mayBeHeldBack,
    nothingOnDisk,
    keyedInputs,
    replicatedAlike,
    keepsOrder,
    messagesCarryKey,
    mayBeLost,
    deltasRequireInput,
    deltasOfOneKey,
    coHashed,
  ],
  witness: protocolWitness,
  // Conditions without a rejected example: the matcher closes the moved set under its dependencies
  // and searches for valid keys, so `independent(move, stay)`, `keyed-inputs` and `co-hashing` only
  // confirm its result.
  examples,
});
