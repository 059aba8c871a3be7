/** Scopes a solver to one job. */

import { createSolver, type Solver } from '../../proof/smt/solver.ts';

/** Runs `job` with a new solver that has no cached results, and stops its threads afterwards. */
export function withSolver<T>(job: (solver: Solver) => Promise<T>): Promise<T> {
  const solver = createSolver();
  return job(solver).finally(() => solver.dispose());
}
