/** The result of checking one side condition of a rule on one match. */

import type { BlockingFlag } from '../../base/search-record.ts';
import type { Channel } from '../../language/ir/program.ts';
import type { Obligation } from '../smt/obligation.ts';

/** Whether a side condition holds, or what the solver must decide. */
export type ConditionResult =
  /** The condition holds. `assumed` lists what it requires of external functions. */
  | { readonly kind: 'yes'; readonly assumed?: readonly string[] }
  | {
      readonly kind: 'no';
      /** What is wrong and where, using the program's names. */
      readonly reason: string;
      /** Facts that demonstrate the failure; empty for a syntactic reason. */
      readonly counterexample: readonly string[];
      readonly blockedBy?: BlockingFlag;
    }
  /** The condition holds if the solver proves all obligations. */
  | {
      readonly kind: 'ask';
      readonly obligations: readonly Obligation[];
      /**
       * Unproved assumptions about external functions, which their implementations must satisfy.
       */
      readonly assumed?: readonly string[];
    };

/** The result of a condition that holds, under the given assumptions. */
export function yes(assumed: readonly string[] = []): ConditionResult {
  return { kind: 'yes', assumed };
}

/** The result of a condition that fails. `counterexample` lists facts that show the failure. */
export function no(reason: string, counterexample: readonly string[] = []): ConditionResult {
  return { kind: 'no', reason, counterexample };
}

/**
 * The result of a condition that fails because of a channel's flag. `repeats` stands for the flag
 * that forbids sending a message twice. The advice tries the program without the guarantee.
 */
export function noBecauseOf(
  { name, flags }: Channel,
  blocking: BlockingFlag['flag'] | 'repeats',
  reason: string,
): ConditionResult {
  const againstRepeats = flags.bag ? 'bag' : 'duplicating';
  const flag = blocking === 'repeats' ? againstRepeats : blocking;
  return { kind: 'no', reason, counterexample: [], blockedBy: { channel: name, flag } };
}
