/**
 * Recognizes carry clauses, `r(x) :+ r(x), ..`, whose head repeats a goal of the body. That goal is
 * the clause's own goal.
 */
import type { Goal, MatchGoal } from '../goal.ts';
import type { JoinWriter } from './join-writer.ts';
import { type ModuleContext, supportOf, targetOf } from './module-context.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { repeatsGoal } from './plan/solutions.ts';

/**
 * Returns the own goal if this clause alone counts the relation's carried facts, else null. A fact
 * that stops holding is then not carried, whatever the other goals do.
 */
export function carriedGoal(context: ModuleContext, plan: ClausePlan): Goal | null {
  const { clause, strategy, head, slot } = plan;
  if (context.measure || clause.kind !== 'next' || strategy !== 'delta') return null;
  if (supportOf(context, plan) !== 'k' || head.shape !== 'plain') return null;
  const countsCarriedFacts = (other: ClausePlan): boolean =>
    other.slot === slot && other.clause.kind === 'next' && other.strategy !== 'event';
  const isAlone = !context.plan.clauses.some(
    (other) => other !== plan && countsCarriedFacts(other),
  );
  return isAlone ? ownGoal(context, plan) : null;
}

/** Returns the goal that the head repeats, or null. */
export function ownGoal(context: ModuleContext, plan: ClausePlan): MatchGoal | null {
  const own = plan.goals.find((goal) => isOwnGoal(context, plan, goal));
  return own?.kind === 'match' ? own : null;
}

function isOwnGoal(context: ModuleContext, plan: ClausePlan, goal: Goal): boolean {
  if (goal.kind !== 'match' || plan.clause.kind === 'send') return false;
  return context.join.tableOf(goal.slot) === targetOf(context, plan) && repeatsGoal(plan, goal);
}

/**
 * Returns the variable that holds the own goal's record, or null. That record is also the head's,
 * so deriving the head cannot grow the table.
 */
export function ownRecord(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
): string | null {
  const own = ownGoal(context, plan);
  return own === null ? null : (writer.records.get(own.args) ?? null);
}
