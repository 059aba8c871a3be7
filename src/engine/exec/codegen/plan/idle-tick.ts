/**
 * Analyzes idle ticks, which have no input and change nothing. Transient clauses (transient.ts) run
 * in every tick, so they may derive facts even then.
 */
import { type Goal, isRelational } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';
import type { RolePlan } from './role-plan.ts';
import { isRegisterClause } from './transient.ts';

/** Whether the slot is an event or a transient relation, and so is empty on an idle machine. */
export function isEmptyWhenIdle({ isEvent, transient }: RolePlan, slot: number): boolean {
  return isEvent[slot] === true || transient.slots.has(slot);
}

/** Whether the goal needs a fact of a slot that is empty when idle, and so fails then. */
export function matchesEvent(plan: RolePlan, goal: Goal): boolean {
  return goal.kind === 'match' && isEmptyWhenIdle(plan, goal.slot);
}

/** Whether the goal negates a slot that is empty when idle, and so holds then. */
export function negatesEvent(plan: RolePlan, goal: Goal): boolean {
  return goal.kind === 'absent' && isEmptyWhenIdle(plan, goal.slot);
}

/** Returns the transient clauses of this kind whose positive goals read only stored state. */
export function idleClauses(plan: RolePlan, kind: 'now' | 'next'): readonly ClausePlan[] {
  return plan.clauses.filter(
    ({ index, clause, goals }) =>
      plan.transient.clauses.has(index) &&
      clause.kind === kind &&
      !goals.some((goal) => matchesEvent(plan, goal)),
  );
}

/**
 * Returns the slots of the registers that an idle tick carries again, or null if an idle tick may
 * carry anything else.
 */
export function idleRegisters(plan: RolePlan): ReadonlySet<number> | null {
  const clauses = idleClauses(plan, 'next');
  return clauses.every(isRegisterClause) ? new Set(clauses.map(({ slot }) => slot)) : null;
}

/** Returns the other stored slots that decide whether the registers are carried. */
export function registerConditions(plan: RolePlan): readonly number[] {
  const read = idleClauses(plan, 'next').flatMap(({ slot, reads }) =>
    reads.filter((each) => each !== slot && !isEmptyWhenIdle(plan, each)),
  );
  return [...new Set(read)];
}

/** Returns the `:+` clauses that may carry facts of the slot in an idle tick. */
export function carriersOf(plan: RolePlan, slot: number): readonly ClausePlan[] {
  const ofState = plan.clauses.filter(
    ({ clause, strategy }) => clause.kind === 'next' && strategy !== 'event',
  );
  return [...ofState, ...idleClauses(plan, 'next')].filter((each) => each.slot === slot);
}

/** Counts the goals that read the slot or its stable view, which changes with it. */
export function countGoalsOn({ layout }: RolePlan, { goals }: ClausePlan, slot: number): number {
  const slots = [slot, layout.stable.get(slot)];
  return goals.filter((goal) => isRelational(goal) && slots.includes(goal.slot)).length;
}
