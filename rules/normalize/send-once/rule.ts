/** The whole-program pass `normalize/send-once`. */

import { type PassRule, passRule } from '../../../src/rewrite/rule.ts';
import { examples } from './cases.ts';
import {
  nothingLost,
  plainColumns,
  repeatsHarmless,
  repeatsOften,
  restartsTogether,
  sentBefore,
} from './conditions.ts';
import { proposeSendOnce } from './match.ts';
import { boundedSendOnce } from './model.ts';

/**
 * Makes a clause that resends the same state to another component of its member on every event send
 * each message only once.
 *
 *     before   copy@me(x) :~ get(_, _), seen(x)
 *     after    copy@me(x) :~ get(_, _), seen(x), !copySent(x)
 *              copySent(x) :+ get(_, _), seen(x)
 *              persist copySent
 *
 * A reader that persists its messages and restarts together with the sender is unaffected by a
 * duplicate (docs/theory.md#duplicates).
 *
 * The conditions exclude:
 *
 * - `nothing-lost`: a lossy channel, where the repetitions act as retransmissions.
 * - `restarts-together`: a reader in another member, which may restart and lose the message. The
 *   original resends it on the next event (docs/theory.md#faults).
 * - `plain-columns`: a lattice column, which would record the merge of the sent values.
 * - `repeats-harmless`: a reader that counts arrivals, `total(n + 1) :+ total(n), copy(_)`.
 */
export const sendOnce: PassRule = passRule({
  name: 'normalize/send-once',
  cites: [],
  taken: 'always',
  theorem:
    'a reader that persists its messages and restarts with its sender is unaffected by receiving one again',
  choose: proposeSendOnce,
  where: [nothingLost, restartsTogether, plainColumns, repeatsHarmless, repeatsOften, sentBefore],
  bounded: boundedSendOnce,
  // No counterexample: `repeats-often` is a cost condition, and `told-before` checks the generated
  // clauses.
  examples,
});
