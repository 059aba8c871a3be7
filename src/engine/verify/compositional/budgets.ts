/**
 * Splits the fault and timer budgets among members. The bounds apply to a whole run, which would
 * couple the members' states. The compositional search therefore enumerates every split in advance,
 * and each member starts as if everything but its share were already used.
 */
import { at } from '../../../base/assert.ts';
import { multisets, sum } from '../../../base/collections.ts';
import { type Used, unused } from '../model/global-state.ts';
import type { Bounds } from '../model/transitions.ts';
import type { Member, Setting } from './member.ts';

const sharedBudgets = ['firings', 'expiries', 'duplicates', 'losses'] as const;

/** Returns every split. A split gives each member's initial `Used` counters. */
export function budgetSplits(
  setting: Setting,
  members: readonly Member[],
): readonly (readonly Used[])[] {
  let splits: readonly (readonly Used[])[] = [members.map(() => unused)];
  for (const kind of sharedBudgets) {
    const bound = setting.environment.bounds[kind];
    const users = members.filter(({ processes }) =>
      processes.some((id) => mayUse(setting, id, kind)),
    );
    // A holding names the member that holds each unit of the budget.
    const holdings = multisets(users.length > 0 ? users : members.slice(0, 1), bound);
    const withHolding = (split: readonly Used[], holders: readonly Member[]): readonly Used[] =>
      members.map((member, id) => {
        const heldByOthers = holders.filter((holder) => holder !== member).length;
        return { ...at(split, id), [kind]: heldByOthers };
      });
    splits = splits.flatMap((split) => holdings.map((holders) => withHolding(split, holders)));
  }
  return splits;
}

/** Computes the budget that a whole run has used from the members' counters. */
export function totalUsed(bounds: Bounds, byMember: readonly Used[]): Used {
  const all = { ...unused, crashes: sum(byMember.map((used) => used.crashes)) };
  for (const kind of sharedBudgets) {
    const left = sum(byMember.map((used) => bounds[kind] - used[kind]));
    all[kind] = bounds[kind] - left;
  }
  return all;
}

function mayUse(
  { system, environment, from }: Setting,
  process: number,
  kind: (typeof sharedBudgets)[number],
): boolean {
  const { origin, timers } = system.place(process);
  switch (kind) {
    case 'firings':
      return timers.length > 0 && origin === (environment.bounds.firingMember ?? origin);
    case 'expiries':
      return (system.localState(at(from.nodes, process))?.armed.length ?? 0) > 0;
    case 'duplicates':
    case 'losses':
      return true;
  }
}
