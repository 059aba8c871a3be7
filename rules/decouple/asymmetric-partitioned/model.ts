/**
 * Bounded SMT models of `decouple/asymmetric-partitioned`: independent keys, and barrier rounds.
 */

import type { Obligation } from '../../../src/smt/obligation.ts';
import { ordersAtRest } from './model-barrier.ts';
import { keysApart } from './model-keyed-streams.ts';

/**
 * Both components restart together, which ends a run. The effects of crashes (`nothing-on-disk`,
 * `may-be-lost`, the channels of `may-be-held-back`) and messages caused by persistent facts
 * (`existence`) are left to the model checker. The `co-hashing` hypothesis presupposes
 * `keyed-inputs`.
 */
export function boundedAsymmetricPartitioned(): readonly Obligation[] {
  return [keysApart(), ordersAtRest()];
}
