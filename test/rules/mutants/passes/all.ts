/** All mutants of whole-program passes. Each is a pass without one of its conditions. */

import { replicateLattice } from '../../../../rules/replicate/lattice/rule.ts';
import type { PassMutant } from './mutant.ts';

/** Each runs on the counterexample of its condition, which the certificate checker then rejects. */
export const passMutants: readonly PassMutant[] = replicateLattice.examples.rejects.map(
  ({ condition, program }) => ({
    rule: replicateLattice.name,
    without: condition,
    program,
    commands: [],
    outcome: 'as it was',
  }),
);
