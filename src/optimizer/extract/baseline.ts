/** The baseline that plans are compared with: a program without any cut or partitioning. */

import type { TimeSliced } from '../../base/time-slice.ts';
import { SearchSpace } from '../rewrite/space.ts';
import type { PlanForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import type { CostModel } from './cost-model.ts';
import type { Counts } from './count.ts';
import { originalForest } from './place.ts';
import { planTable } from './plan-table.ts';
import { withCounts } from './service-counts.ts';

/** Returns the only plan of the unmodified program, with these numbers of batchers and groups. */
export function* baselineOf(
  measured: Measured,
  model: CostModel,
  counts: Counts = {},
): TimeSliced<PlanForest> {
  const base = measured.program;
  const space = new SearchSpace(base);
  const roots = base.roles
    .filter((role) => role.clauses.length > 0)
    .map(({ name }) => ({ role: name, plan: space.planOf(space.addRole(name)) }));
  const table = yield* planTable({ base, space, roots }, measured, model);
  return originalForest(withCounts(table, counts));
}
