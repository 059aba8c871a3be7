/**
 * Checks that each condition of a rule is necessary: without it, the solver must find a
 * counterexample. A condition that can be dropped is either redundant or missing from the model.
 */

import type { Obligation } from './obligation.ts';
import { withoutHypothesis } from './obligation.ts';
import type { CheckOptions, Solver } from './solver.ts';
import type { Verdict } from './verdict.ts';

/** A condition, and the verdict on the obligation without it. */
export interface Necessity {
  readonly condition: string;
  readonly withoutIt: Verdict;
}

/** Checks the obligation once without each of its conditions, in their order. */
export async function checkNecessity(
  solver: Solver,
  obligation: Obligation,
  options?: CheckOptions,
): Promise<readonly Necessity[]> {
  const weaker = obligation.conditions.map((name) => withoutHypothesis(obligation, name));
  const verdicts = await solver.checkMany(weaker, options);
  return obligation.conditions.flatMap((condition, index) => {
    const withoutIt = verdicts[index];
    return withoutIt === undefined ? [] : [{ condition, withoutIt }];
  });
}
