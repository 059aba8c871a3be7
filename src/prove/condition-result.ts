import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';

/** What a condition says of a match. */
export type Holds =
  /** Decided by definition and use of names alone. */
  | { readonly kind: 'yes'; readonly claim: string; readonly hypotheses: readonly string[] }
  /** Shown by runs, and by no proof. */
  | { readonly kind: 'seen'; readonly claim: string }
  | {
      readonly kind: 'no';
      /** In the user's names: what is wrong and where. */
      readonly reason: string;
      /** Facts of the program that show it; empty when the reason is about names alone. */
      readonly counterexample: readonly string[];
    }
  /** Only the solver can tell: all obligations must be proved. */
  | {
      readonly kind: 'ask';
      readonly claim: string;
      readonly obligations: readonly Obligation[];
      /** What holds only if whoever binds the program's functions sees to it. */
      readonly assumed?: readonly string[];
    };
/** It takes the solver to find out what it has to be asked, as in an induction. Begun when names have decided nothing against the match. */
export interface Inquiry {
  readonly kind: 'inquiry';
  readonly run: (solver: Solver, signal: AbortSignal | undefined) => Promise<readonly Holds[]>;
}
