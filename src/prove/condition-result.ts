/** The result of checking one side condition of a rule on one match. */

import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';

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

/**
 * A proof procedure whose later queries depend on earlier verdicts, such as an induction. It runs
 * only if no syntactic condition has rejected the match.
 */
export interface ProofProcedure {
  readonly kind: 'inquiry';
  readonly run: (
    solver: Solver,
    signal: AbortSignal | undefined,
  ) => Promise<readonly ConditionResult[]>;
}

/** The result of a condition that holds, under the given assumptions. */
export function yes(assumed: readonly string[] = []): ConditionResult {
  return { kind: 'yes', assumed };
}

/** The result of a condition that fails. `counterexample` lists facts that show the failure. */
export function no(reason: string, counterexample: readonly string[] = []): ConditionResult {
  return { kind: 'no', reason, counterexample };
}
