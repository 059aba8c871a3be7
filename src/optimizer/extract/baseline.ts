/** The baseline that plans are compared with: a program without any cut or partitioning. */

import type { TimeSliced } from '../../base/time-slice.ts';
import type { ClassId } from '../../egraph/ids.ts';
import { SearchSpace } from '../rewrite/space.ts';
import type { PlanForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import type { CostModel } from './cost-model.ts';
import { type CommandPath, commandPath } from './critical-path.ts';
import { originalForest } from './place.ts';
import { type PlanTable, planTable } from './plan-table.ts';

export interface Baseline {
  readonly table: PlanTable;
  readonly path: CommandPath | null;
  readonly forest: PlanForest;
}

/** Builds the plan table of the unmodified program and its only plan. */
export function* baselineOf(measured: Measured, model: CostModel): TimeSliced<Baseline> {
  const base = measured.program;
  const space = new SearchSpace(base);
  const roots = base.roles
    .filter((role) => role.clauses.length > 0)
    .map(({ name }): { role: string; plan: ClassId } => ({
      role: name,
      plan: space.planOf(space.addRole(name)),
    }));
  const table = yield* planTable({ base, space, roots }, measured, model);
  return { table, path: commandPath(measured), forest: originalForest(table) };
}
