/** Chooses how an incrementally maintained aggregate stores its groups. */

import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { isCount } from '../plan/solutions.ts';
import { countKind } from './emit-count.ts';
import { extremumKind, isExtremum } from './emit-extremum.ts';
import type { GroupKind } from './emit-groups.ts';

/** Whether the clause is an aggregate that is maintained incrementally, group by group. */
export function isIncrementalAggregate({ head, strategy }: ClausePlan): boolean {
  return head.shape === 'aggregate' && strategy === 'delta';
}

/** Whether the clause's groups are generated records. Other aggregates use a `GroupTable`. */
export function hasGroupRecords(plan: ClausePlan): boolean {
  return isIncrementalAggregate(plan) && (isCount(plan) || isExtremum(plan));
}

/** Returns the layout of the clause's group records, or null if it has none. */
export function groupKind(context: ModuleContext, plan: ClausePlan): GroupKind | null {
  if (!hasGroupRecords(plan)) return null;
  return isCount(plan) ? countKind(context, plan) : extremumKind(context, plan);
}
