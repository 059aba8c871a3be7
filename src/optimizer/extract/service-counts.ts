/**
 * Solves the numbers of batchers and groups of replicated services.
 *
 * Both are parameters of the program, and do not change its clauses. A table for other numbers is
 * therefore the profiled table with scaled loads. Services share no role, so for a given period each
 * one gets its own cheapest numbers. Its groups come before its batchers in the list of counts.
 */

import { defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { withParameters } from '../../language/ir/constant.ts';
import { familyOf } from '../../language/ir/size.ts';
import { bestOfRole, cheapestForest, type PlanForest, processesMax } from './cheapest-plan.ts';
import type { Count } from './component-load.ts';
import type { Counts } from './count.ts';
import { leavesOf, type PlanTable, periodOf, type RoleTable } from './plan-table.ts';

/** Returns the plan with the fewest nodes that each meet `period`, or null if there is none. */
export function fewestNodes(table: PlanTable, period: number): PlanForest | null {
  const counts = cheapestCounts(table, period);
  return counts && cheapestForest(withCounts(table, counts), period);
}

/** Returns the cheapest numbers with which every node meets `period`, or null if there are none. */
export function cheapestCounts(table: PlanTable, period: number): Counts | null {
  const counts: Record<string, number> = {};
  let { roles } = table;
  for (const count of table.counts) {
    const counted = roles.filter((role) => isCounted(table, role, count));
    const best = cheapestValue(counted, count, period, table.counts);
    if (best === null) return null;
    counts[count.parameter] = best.value;
    roles = roles.map((role) => (counted.includes(role) ? scaled(role, count, best.value) : role));
  }
  return counts;
}

/** More copies need fewer cuts each, so the search goes on until even uncut copies cost more. */
function cheapestValue(
  roles: readonly RoleTable[],
  count: Count,
  period: number,
  all: readonly Count[],
): { readonly value: number; readonly machines: number } | null {
  // For any number of groups, each gets the cheapest number of batchers.
  const machinesOf = (role: RoleTable, within: number): number => {
    const own = all.find((each) => each !== count && each.role === role.role);
    const best = own ? cheapestValue([role], own, within, []) : bestOfRole(role, within)?.cost;
    return best?.machines ?? Infinity;
  };
  const machinesAt = (value: number, within: number): number =>
    sum(roles.map((role) => machinesOf(scaled(role, count, value), within)));
  if (machinesAt(processesMax, period) === Infinity) return null;
  let enough = processesMax;
  for (let tooFew = count.min - 1; enough - tooFew > 1; ) {
    const middle = Math.min(2 * tooFew + 1, (tooFew + enough) >> 1);
    if (machinesAt(middle, period) < Infinity) enough = middle;
    else tooFew = middle;
  }
  const uncutPerCopy = machinesAt(count.min, Infinity) / count.min;
  let best = { value: enough, machines: machinesAt(enough, period) };
  for (let value = enough + 1; value * uncutPerCopy < best.machines; value++) {
    const machines = machinesAt(value, period);
    if (machines < best.machines) best = { value, machines };
  }
  return best;
}

/** Returns the periods at which some component or count of the table needs another process. */
export function breakpointsOf(table: PlanTable, machinesMax: number): readonly number[] {
  const copiesOf = (role: RoleTable, count: Count): readonly RoleTable[] => {
    const perCopy =
      defined(bestOfRole(role, Infinity), 'a role has a plan').cost.machines / count.min;
    const most = Math.floor(Math.min(processesMax, Math.max(count.min, machinesMax / perCopy)));
    const values = Array.from({ length: most - count.min + 1 }, (_, index) => count.min + index);
    return values.map((value) => scaled(role, count, value));
  };
  let { roles } = table;
  for (const count of table.counts) {
    roles = roles.flatMap((role) => (isCounted(table, role, count) ? copiesOf(role, count) : role));
  }
  return leavesOf({ roles }).flatMap((leaf) => {
    const affordable = Math.floor(machinesMax / leaf.machines);
    const most = leaf.partitioning === null ? 1 : Math.min(affordable, processesMax);
    return Array.from({ length: most }, (_, index) => periodOf(leaf, index + 1));
  });
}

/** Returns the table for these values. It has no counts left to choose. */
export function withCounts(table: PlanTable, counts: Counts): PlanTable {
  if (table.counts.length === 0) return table;
  const valueFor = ({ parameter, min }: Count): number => counts[parameter] ?? min;
  const roles = table.roles.map((role) =>
    table.counts
      .filter((count) => isCounted(table, role, count))
      .reduce((each, count) => scaled(each, count, valueFor(count)), role),
  );
  const chosen = Object.fromEntries(table.counts.map((each) => [each.parameter, valueFor(each)]));
  const searched = { ...table.searched, base: withParameters(table.searched.base, chosen) };
  return { ...table, searched, roles, counts: [], chosen };
}

function isCounted({ searched }: PlanTable, { role }: RoleTable, count: Count): boolean {
  return count.role === null
    ? familyOf(searched.base, role) === count.parameter
    : role === count.role;
}

const scaledRoles = memoized((_: RoleTable) => new Map<string, RoleTable>());

function scaled(role: RoleTable, count: Count, value: number): RoleTable {
  const { parameter, min, shareOf, role: counted } = count;
  if (value === min) return role;
  const known = scaledRoles(role);
  const key = `${parameter} ${value}`;
  if (!known.has(key)) {
    const share = shareOf(value) / shareOf(min);
    const classes = role.classes.map(({ id, nodes }) => ({
      id,
      nodes: nodes.map((node) => {
        if (node.kind === 'cut') return node;
        const picoseconds = Math.round(node.fixed + (node.picoseconds - node.fixed) * share);
        const messages = node.messages * share;
        return { ...node, picoseconds, messages, machines: (node.machines / min) * value };
      }),
    }));
    // Further batchers are worth having only if clients use them.
    const followerShare = counted === null ? (role.followerShare ?? 1) : 1;
    const checkpointTime = (role.checkpointTime ?? 0) * share;
    known.set(key, { ...role, classes, followerShare, checkpointTime });
  }
  return defined(known.get(key), 'it was just added');
}
