/** The clauses that a change of the fast path must be propagated to. */
import type { Goal } from '../../goal.ts';
import { countsOnDemand } from '../aggregate/emit-count.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';

/** Returns the clauses that read the slot and keep what they derive from it. */
export function incrementalReaders(context: ModuleContext, slot: number): readonly ClausePlan[] {
  return context.plan.clauses.filter(
    (plan) =>
      plan.reads.includes(slot) &&
      plan.strategy !== 'event' &&
      plan.strategy !== 'view' &&
      !countsOnDemand(context, plan),
  );
}

/**
 * Emits the condition that the other joined tables are non-empty. A table that only a rare phase
 * fills then costs the common case one comparison.
 */
export function emitOthersFilled(
  { join }: ModuleContext,
  { goals }: ClausePlan,
  changed: Goal,
): string {
  const tests = goals.flatMap((goal) =>
    goal !== changed && goal.kind === 'match' ? [join.tableOf(goal.slot).isNonEmpty] : [],
  );
  return tests.join(' && ') || 'true';
}
