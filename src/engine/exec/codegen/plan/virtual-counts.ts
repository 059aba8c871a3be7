/**
 * Finds virtual counts: `count` relations that are only ever looked up by group. Such a relation
 * has no records. Its readers call `count_i` with the group instead.
 */

import { roleNamed } from '../../../../language/ir/schema.ts';
import { membersOf } from '../../../../language/ir/size.ts';
import type { MatchGoal } from '../../goal.ts';
import { accessesOf } from './access-patterns.ts';
import type { ClausePlan } from './clause-plan.ts';
import { threeValued } from './partial.ts';
import type { RolePlan } from './role-plan.ts';
import { countsSolutions, hasDistinctVariables } from './solutions.ts';

/** Describes a count relation that is read through its groups instead of a table. */
export interface VirtualCount {
  /** The index of the counting clause. */
  readonly index: number;
  /** The grouping columns. */
  readonly columns: readonly number[];
  /**
   * The body goal, if a group consists of the votes of a few members. No groups are stored then,
   * and each lookup counts the votes. Null if groups are stored.
   */
  readonly votes: MatchGoal | null;
}

/**
 * The largest role whose votes are counted at each lookup. A gain was measured with 3 members; the
 * break-even point was not measured.
 */
const votersMax = 5;

/**
 * Returns the virtual count of a slot, or null if the slot needs a table. One incremental count
 * must be the only writer, and every reader must be an event clause that binds the whole group.
 */
export function virtualCountOf(plan: RolePlan, slot: number): VirtualCount | null {
  const writers = plan.clauses.filter((each) => each.slot === slot);
  const [writer] = writers;
  if (writer === undefined || writers.length > 1 || !plan.hidden.has(slot)) return null;
  if (writer.clause.kind !== 'now' || writer.strategy !== 'delta' || !countsSolutions(writer))
    return null;
  // A recursive stratum reads the changes of its inputs, which needs their records.
  const isRecursive = plan.strata.some(
    ({ recursive, clauses }) => recursive && clauses.some(({ reads }) => reads.includes(slot)),
  );
  // A count fills one column, so head parts and columns correspond one to one.
  const columns = writer.head.parts.flatMap((part, column) =>
    part.kind === 'plain' ? [column] : [],
  );
  if (isRecursive || columns.length === 0) return null;
  const readers = plan.clauses.filter((each) => each.reads.includes(slot));
  // The search for a fault also needs the group, and must not find it undefined.
  const knowsGroups = ({ goals }: ClausePlan): boolean => {
    const checked = threeValued(goals, plan.isTotal);
    const isSmall = (other: number): boolean => plan.isSmall[other] === true;
    const accesses = [...accessesOf({ goals }, isSmall), ...accessesOf(checked, isSmall)];
    const lookups = accesses.filter((access) => access.slot === slot);
    return lookups.every(
      ({ known, args }) =>
        args.every(checked.isDefined) && columns.every((column) => known.includes(column)),
    );
  };
  const isLookedUpByGroup = readers.every(
    (reader) =>
      reader.strategy === 'event' &&
      !plan.transient.clauses.has(reader.index) &&
      reader.defaultDomains.every((over) => over.slot !== slot) &&
      knowsGroups(reader),
  );
  return isLookedUpByGroup ? { index: writer.index, columns, votes: votesOf(plan, writer) } : null;
}

/**
 * Returns the body goal of `tally(count<a>, s) :- votes(a, s)` if `a` is a member of a small role,
 * else null.
 */
function votesOf(
  { program, columnTypes }: RolePlan,
  { goals, head }: ClausePlan,
): MatchGoal | null {
  const [goal, ...others] = goals;
  const count = head.parts.find((part) => part.kind === 'aggregate');
  if (goal?.kind !== 'match' || others.length > 0 || count?.width !== 1) return null;
  const voter = head.row[count.at];
  if (voter?.kind !== 'variable' || !hasDistinctVariables(head.row)) return null;
  const column = goal.args.findIndex((arg) => arg.kind === 'variable' && arg.name === voter.name);
  const type = columnTypes[goal.slot]?.[column];
  if (type?.kind !== 'id' || (roleNamed(program, type.role)?.size ?? null) === null) return null;
  return membersOf(program, type.role) <= votersMax ? goal : null;
}
