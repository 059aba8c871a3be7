/** The result of checking one side condition of a rule on one match. */

import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';

/** Whether a side condition holds, or what must be proved to show it. */
export type ConditionResult =
  /** The condition holds syntactically. */
  | { readonly kind: 'yes'; readonly claim: string; readonly hypotheses: readonly string[] }
  /** The condition was tested by simulation, but not proved. */
  | { readonly kind: 'seen'; readonly claim: string }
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
      readonly claim: string;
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

/** The result of a condition that holds syntactically, under the given assumptions. */
export function yes(claim: string, hypotheses: readonly string[] = []): ConditionResult {
  return { kind: 'yes', claim, hypotheses };
}

/** The result of a condition that fails. `counterexample` lists facts that show the failure. */
export function no(reason: string, counterexample: readonly string[] = []): ConditionResult {
  return { kind: 'no', reason, counterexample };
}
