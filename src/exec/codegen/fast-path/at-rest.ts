/** What a machine does in a tick without input that changes nothing: clauses that are run anew in each tick may find something. */
import type { ClausePlan } from '../plan/clause-plan.ts';
import { isReplaced } from '../plan/passing.ts';
import type { RolePlan } from '../plan/role-plan.ts';

/** No fact of the slot holds at rest. */
export function isFleeting({ isEvent, passing }: RolePlan, slot: number): boolean {
  return isEvent[slot] === true || passing.slots.has(slot);
}

/** Clauses that are run in each tick, events or not, and start from what is kept. */
export function clausesAtRest(plan: RolePlan, kind: 'now' | 'next'): readonly ClausePlan[] {
  return plan.clauses.filter(
    ({ index, clause, goals }) =>
      plan.passing.clauses.has(index) &&
      clause.kind === kind &&
      goals.every((goal) => goal.kind !== 'match' || !isFleeting(plan, goal.slot)),
  );
}

/** Slots of registers that are put anew in each tick; null when a tick at rest puts more than that. */
export function registersAtRest(plan: RolePlan): ReadonlySet<number> | null {
  const clauses = clausesAtRest(plan, 'next');
  return clauses.every(isReplaced) ? new Set(clauses.map(({ slot }) => slot)) : null;
}

/** What else decides whether the registers are kept. */
export function conditionsAtRest(plan: RolePlan): readonly number[] {
  const read = clausesAtRest(plan, 'next').flatMap(({ slot, reads }) =>
    reads.filter((each) => each !== slot && !isFleeting(plan, each)),
  );
  return [...new Set(read)];
}

/** Clauses that may say at rest what the next tick has of the slot. */
export function carriersOf(plan: RolePlan, slot: number): readonly ClausePlan[] {
  const ofState = plan.clauses.filter(
    ({ clause, strategy }) => clause.kind === 'next' && strategy !== 'event',
  );
  return [...ofState, ...clausesAtRest(plan, 'next')].filter((each) => each.slot === slot);
}

/** How many goals of the clause read the slot or its stable view, which changes with it. */
export function goalsAbout({ layout }: RolePlan, { goals }: ClausePlan, slot: number): number {
  const slots = [slot, layout.stable.get(slot)];
  return goals.filter((goal) => 'slot' in goal && slots.includes(goal.slot)).length;
}
