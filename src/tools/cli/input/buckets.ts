/** Finds the keys of the buckets of a program that has no plan. */

import { partitionBuckets } from '../../../../rules/partition/buckets/rule.ts';
import type { Checked, Designed } from '../../../language/syntax/load.ts';
import { searchLimits } from '../../../optimizer/rewrite/saturate.ts';
import { saturateServices } from '../../../optimizer/rewrite/services.ts';
import { expandWithBuckets } from '../../../optimizer/search/buckets.ts';
import { withSolver } from '../../api/with-solver.ts';

/** Resolves with the optimizer's first design, which only adds the buckets. */
export function searchBuckets(checked: Checked): Promise<Designed> {
  return withSolver(async (solver) => {
    const options = { solver, limits: searchLimits };
    const { services } = await saturateServices(checked.written, [partitionBuckets], options);
    const candidates = services
      .flat()
      .flatMap(({ design: { keys } }) => (keys === null ? [] : [keys]));
    return expandWithBuckets(checked, candidates, solver);
  });
}
