/** Measurements and checks that passes use to decide on a rewrite. */

import type { Program } from '../../language/ir/program.ts';
import type { Witness } from '../../proof/certify/witness.ts';
import type { Solver } from '../../proof/smt/solver.ts';

/** Results of simulating the program. A null result means that the value was not measured. */
export interface ProgramFacts {
  /** The share of a channel's messages, from 0 to 1, that have the column's most frequent value. */
  readonly topValueShare: (channel: string, column: number) => number | null;
  /** Facts that a clause of the role derives per command, on the busiest member. */
  readonly rate: (role: string, clause: string) => number | null;
  /** As `rate`, for a rewritten program in a run that is slow enough for timeouts to expire. */
  readonly rateWithTimeouts: (after: Program, role: string, clause: string) => number | null;
  /**
   * The certificate checker, or null if it is unavailable. A certified step has no problems.
   */
  readonly certify:
    | ((
        before: Program,
        after: Program,
        witness: Witness,
        solver: Solver,
        signal?: AbortSignal,
      ) => Promise<{ readonly problems: readonly string[]; readonly unproved?: string }>)
    | null;
  /** The number of replicas that this search gives to state with stale reads. */
  readonly replicas: number;
}

/** No measurements. */
export const NO_FACTS: ProgramFacts = {
  topValueShare: () => null,
  rate: () => null,
  rateWithTimeouts: () => null,
  certify: null,
  replicas: 2,
};
