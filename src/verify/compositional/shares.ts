/**
 * Bounds on faults and timers are of a whole run, so what one member uses up would be missed by the others. They are shared out
 * beforehand instead, in every way: a member begins as if all but its share were used.
 */
import { at } from '../../base/assert.ts';
import { multisets } from '../../base/order.ts';
import type { Bounds } from '../model/transitions.ts';
import { type Used, unused } from '../model/world-state.ts';
import type { Member, Setting } from './member.ts';

const shared = ['firings', 'expiries', 'duplicates', 'losses'] as const;

/** For each way, by member: what it begins with. */
export function sharesOf(
  setting: Setting,
  members: readonly Member[],
): readonly (readonly Used[])[] {
  let ways: readonly (readonly Used[])[] = [members.map(() => unused)];
  for (const kind of shared) {
    const bound = setting.policy.bounds[kind];
    const users = members.filter(({ processes }) =>
      processes.some((id) => mayUse(setting, id, kind)),
    );
    const holdings = multisets(users.length > 0 ? users : members.slice(0, 1), bound);
    ways = ways.flatMap((way) =>
      holdings.map((holders) =>
        way.map((used, member) => {
          const others = holders.filter((holder) => holder !== members[member]);
          return { ...used, [kind]: others.length };
        }),
      ),
    );
  }
  return ways;
}

/** What a run has used, from what each member has come to. */
export function usedInAll(bounds: Bounds, byMember: readonly Used[]): Used {
  const all = { ...unused, crashes: byMember.reduce((sum, used) => sum + used.crashes, 0) };
  for (const kind of shared) {
    all[kind] = byMember.reduce((rest, used) => rest - (bounds[kind] - used[kind]), bounds[kind]);
  }
  return all;
}

function mayUse(
  { system, policy, from }: Setting,
  process: number,
  kind: (typeof shared)[number],
): boolean {
  const { origin, timers } = system.place(process);
  switch (kind) {
    case 'firings':
      return timers.length > 0 && origin === (policy.bounds.firingMember ?? origin);
    case 'expiries':
      return (system.localState(at(from.nodes, process))?.armed.length ?? 0) > 0;
    case 'duplicates':
    case 'losses':
      return true;
  }
}
