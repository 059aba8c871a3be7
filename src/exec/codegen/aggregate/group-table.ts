/** Counts that are only asked for: who reads one calls `count_i` with its group, so that no fact need be made of it. */
import { defined } from '../../../base/assert.ts';
import type { Expression } from '../../../ir/expression.ts';
import { roleNamed } from '../../../ir/schema.ts';
import { membersOf } from '../../../ir/size.ts';
import { equalText } from '../expression-text.ts';
import type { Brought, JoinWriter } from '../join-text.ts';
import type { MatchGoal } from '../plan/bounds.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { readingsIn } from '../plan/readings.ts';
import type { RolePlan } from '../plan/role-plan.ts';
import { countsSolutions } from '../plan/solutions.ts';
import type { Table } from '../storage/table.ts';

/** Groups in place of a table's records. */
export interface GroupsOfTable {
  /** The clause that counts. */
  readonly index: number;
  /** Columns that make the group. */
  readonly columns: readonly number[];
  /** Where a group is the votes of a few members: the goal that has them. They are counted for who asks, and no group is kept. */
  readonly votes: MatchGoal | null;
}

/** A walk over the votes must stay short. It gained with three members; where it stops gaining isn't measured. */
const votersMax = 5;

/**
 * The count is all that fills the relation, and nobody follows what becomes of it: clauses of events ask, once they know the
 * group, how many there are now.
 */
export function groupsOf(plan: RolePlan, slot: number): GroupsOfTable | null {
  const writers = plan.clauses.filter((each) => each.slot === slot);
  const [writer] = writers;
  if (writer === undefined || writers.length > 1 || !plan.hidden.has(slot)) return null;
  if (writer.clause.kind !== 'now' || writer.strategy !== 'delta' || !countsSolutions(writer))
    return null;
  const isRecursive = plan.units.some((unit) => unit.recursive && unit.slots.includes(slot));
  // A count has one column, whatever it counts.
  const columns = writer.head.parts.flatMap((part, column) =>
    part.kind === 'plain' ? [column] : [],
  );
  if (isRecursive || columns.length === 0) return null;
  const readers = plan.clauses.filter((each) => each.reads.includes(slot));
  const isAsked = readers.every(
    (reader) =>
      reader.strategy === 'event' &&
      !plan.passing.clauses.has(reader.index) &&
      reader.overs.every((over) => over.slot !== slot) &&
      readingsIn(reader, (its) => plan.isSmall[its] === true)
        .filter((reading) => reading.slot === slot)
        .every(({ known }) => columns.every((column) => known.includes(column))),
  );
  return isAsked ? { index: writer.index, columns, votes: votesOf(plan, writer) } : null;
}

/** `tally(count<a>, s) :- votes(a, s)`, where `a` is a member of a small role. */
function votesOf(
  { program, columnTypes }: RolePlan,
  { goals, head }: ClausePlan,
): MatchGoal | null {
  const [goal, ...others] = goals;
  const names = head.row.map((each) => (each.kind === 'variable' ? each.name : null));
  const count = head.parts.find((part) => part.kind === 'aggregate');
  if (goal?.kind !== 'match' || others.length > 0 || count?.width !== 1) return null;
  if (names.includes(null) || new Set(names).size < names.length) return null;
  const column = goal.args.findIndex(
    (arg) => arg.kind === 'variable' && arg.name === names[count.at],
  );
  const type = columnTypes[goal.slot]?.[column];
  if (type?.kind !== 'id' || (roleNamed(program, type.role)?.size ?? null) === null) return null;
  return membersOf(program, type.role) <= votersMax ? goal : null;
}

/**
 * Asks for the count of the group that these arguments name, and gives the fact that the state has of it. There is none where
 * `instead`, which a message brings, is of the same group.
 */
export function countedFact(
  writer: JoinWriter,
  { options }: Table,
  args: readonly Expression[],
  instead?: Brought,
): Brought {
  const { index, columns } = defined(options.groups, 'a table of counts');
  const count = writer.fresh('counted');
  const values = args.map((arg, column) =>
    columns.includes(column) ? writer.expression(arg) : count,
  );
  const asked = `count_${index}(${columns.map((column) => values[column]).join(', ')})`;
  const isSame = ({ when, values: its }: Brought): string => {
    const tests = columns
      .filter((at) => values[at] !== its[at])
      .map((at) => equalText(options.types[at] ?? null, `${values[at]}`, `${its[at]}`));
    return [when, ...tests].join(' && ');
  };
  writer.line(
    `const ${count} = ${instead === undefined ? asked : `${isSame(instead)} ? 0 : ${asked}`};`,
  );
  return { when: `${count} !== 0`, values };
}
