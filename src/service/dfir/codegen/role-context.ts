/** The names, types and indexes that the generated code of one role shares. */

import { at, defined } from '../../../base/assert.ts';
import { probedColumns } from '../../../engine/exec/codegen/plan/access-patterns.ts';
import type { ClausePlan } from '../../../engine/exec/codegen/plan/clause-plan.ts';
import { isPartial } from '../../../engine/exec/codegen/plan/partial.ts';
import {
  canStartDeltaJoin,
  planRole,
  type RolePlan,
  type Stratum,
  toleratesDuplicates,
} from '../../../engine/exec/codegen/plan/role-plan.ts';
import { solutionsDiffer } from '../../../engine/exec/codegen/plan/solutions.ts';
import { virtualCountOf } from '../../../engine/exec/codegen/plan/virtual-counts.ts';
import type { MatchGoal } from '../../../engine/exec/goal.ts';
import { layoutOf } from '../../../engine/exec/layout.ts';
import { type Clause, isPersist } from '../../../language/ir/clause.ts';
import { constantIn } from '../../../language/ir/constant.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import type { Channel, Program, Role } from '../../../language/ir/program.ts';
import { channelNamed } from '../../../language/ir/schema.ts';
import { type Column, plainColumns } from '../../../language/ir/type.ts';
import type { Functions } from './functions.ts';
import { comment, Names } from './rust-source.ts';
import { type RustType, rowType, rustTypeOf } from './types.ts';

/** Returns where a clause is written, such as `paxos.ir:141`, or null if that is unknown. */
export type Locate = (role: Role, clause: Clause) => string | null;

/** The table of one slot. */
export interface Table {
  readonly slot: number;
  /** The field of `Tables`, and the name of the relation's node in the flow. */
  readonly name: string;
  readonly columns: readonly Column[];
  readonly types: readonly RustType[];
  readonly isLattice: boolean;
  /** The field in which the facts for the next tick are merged. Null unless a lattice is carried. */
  readonly next: string | null;
  readonly kind: 'Derived' | 'Persisted' | 'PerTick' | 'Listed' | 'Given';
  /** The columns of each index. Joins add to it while they are emitted. */
  readonly indexes: (readonly number[])[];
  /** An integer column that the first indexes have in common (`Lead` in table.rs), or null. */
  readonly lead: number | null;
}

/** The messages of one channel. */
export interface Outbox {
  readonly name: string;
  readonly channel: Channel;
  readonly types: readonly RustType[];
}

/** `tally(count<a>, s) :- votes(a, s)`, where `a` is a member of a small role. */
export interface Tally {
  readonly clause: ClausePlan;
  readonly votes: MatchGoal;
}

export interface RoleContext {
  readonly program: Program;
  readonly plan: RolePlan;
  readonly functions: Functions;
  readonly locate: Locate;
  /** The clauses that have code. The others are inlined, or are a flag of their table. */
  readonly clauses: readonly ClausePlan[];
  /** The clauses that read the recursion that they belong to. */
  readonly recursive: ReadonlySet<ClausePlan>;
  /** The tables that the role needs, by slot. */
  readonly tables: ReadonlyMap<number, Table>;
  /** By slot: the counts that have no table, because their readers count the votes themselves. */
  readonly tallies: ReadonlyMap<number, Tally>;
  readonly outboxes: ReadonlyMap<string, Outbox>;
  /** Hands out the names of fields, flow nodes and clause functions. */
  readonly names: Names;
  /** The declarations of the fields of `Tables` that are not in `tables`. Emitters add to it. */
  readonly fields: string[];
}

/** The identifiers that generated code or the `dfir_syntax!` macro uses itself. */
const reserved = `attempt bags changes context db decode df fact flow groups hash join key moved
  partition rank ranks round row search tick weight`.split(/\s+/);

/** `draft` is a context in which all clauses have been emitted, so that it knows every index. */
export function roleContext(
  program: Program,
  role: Role,
  functions: Functions,
  locate: Locate,
  draft: RoleContext | null,
): RoleContext {
  const constant = (expression: Expression): number => constantIn(program, expression);
  const plan =
    draft?.plan ?? planRole(program, role, layoutOf(program, role, constant), constant, false);
  const { layout } = plan;
  const isFlag = ({ clause, slot }: ClausePlan): boolean =>
    isPersist(clause) && !plan.isLattice[slot];
  const tallies = talliesOf(plan);
  const clauses = plan.clauses.filter(
    (each) => each.strategy !== 'view' && !isFlag(each) && !tallies.has(each.slot),
  );
  const recursive = new Set(plan.strata.flatMap(recursiveClauses));
  const needed = new Set([
    ...clauses.flatMap(({ slot }) => (slot === -1 ? [] : [slot])),
    ...clauses.flatMap((each) => slotsReadBy({ tallies }, each)),
    ...layout.stable.keys(),
    ...plan.watched,
    ...layout.sites.flatMap(({ source, slot }) => [source, slot]),
  ]);
  const kindOf = tableKinds(plan, clauses, recursive);
  const names = new Names(reserved);
  const typesOf = (columns: readonly Column[]): readonly RustType[] =>
    columns.map(({ type }) => rustTypeOf(type, program));
  const tables = new Map<number, Table>();
  for (const slot of [...needed].sort((a, b) => a - b)) {
    const columns = at(layout.columns, slot);
    const isLattice = plan.isLattice[slot] === true;
    const kind = kindOf(slot);
    const key = isLattice ? plainColumns(columns) : at(plan.keyColumns, slot);
    const keyIndexes = kind === 'Listed' ? [] : [key];
    const drafted = draft?.tables.get(slot);
    const name = names.take(at(layout.names, slot));
    tables.set(slot, {
      slot,
      name,
      columns,
      types: typesOf(columns),
      isLattice,
      next: isLattice && plan.carried.has(slot) ? names.take(`${name} next`) : null,
      kind,
      ...(drafted === undefined ? { indexes: keyIndexes, lead: null } : withLead(drafted)),
    });
  }
  const outboxes = new Map<string, Outbox>();
  for (const { kind, head } of role.clauses) {
    if (kind !== 'send' || outboxes.has(head.relation)) continue;
    const channel = defined(channelNamed(program, head.relation), 'a declared channel');
    const name = names.take(`${channel.name} out`);
    outboxes.set(channel.name, { name, channel, types: typesOf(channel.columns) });
  }
  return {
    program,
    plan,
    functions,
    locate,
    clauses,
    recursive,
    tables,
    tallies,
    outboxes,
    names,
    fields: [],
  };
}

function recursiveClauses({ slots, clauses }: Stratum): readonly ClausePlan[] {
  return clauses.filter(({ reads }) => reads.some((slot) => slots.includes(slot)));
}

/** Returns the function that chooses how the table of a slot stores its facts (`Kind` in Rust). */
function tableKinds(
  plan: RolePlan,
  clauses: readonly ClausePlan[],
  recursive: ReadonlySet<ClausePlan>,
): (slot: number) => Table['kind'] {
  const { layout } = plan;
  // Timeouts and recursions need a table's facts of the previous tick.
  const remembered = new Set([
    ...layout.sites.map(({ source }) => source),
    ...[...recursive].flatMap(({ reads }) => reads),
  ]);
  const given = new Set([...layout.statics, ...layout.members].map(({ slot }) => slot));
  for (const [slot, stable] of layout.stable) if (plan.carried.has(slot)) given.add(stable);
  return (slot) => {
    if (given.has(slot)) return 'Given';
    if (plan.isPerTick[slot] && !remembered.has(slot)) {
      // A projection could list a fact very often.
      const writers = clauses.filter((clause) => clause.slot === slot);
      const hasFewCopies = writers.every((clause) => solutionsDiffer(clause));
      const isSite = layout.sites.some((site) => site.slot === slot);
      return hasFewCopies && !isSite && toleratesDuplicates(plan, slot) ? 'Listed' : 'PerTick';
    }
    return plan.persisted.has(slot) && !plan.isLattice[slot] ? 'Persisted' : 'Derived';
  };
}

/** Finds the virtual counts of votes whose readers only look them up, and cannot fault. */
function talliesOf(plan: RolePlan): ReadonlyMap<number, Tally> {
  const tallies = new Map<number, Tally>();
  for (const slot of plan.hidden) {
    const count = virtualCountOf(plan, slot);
    const looksUp = (reader: ClausePlan): boolean =>
      !isPartial(reader, plan.isTotal) &&
      reader.goals.every((goal) => goal.kind !== 'absent' || goal.slot !== slot);
    const readers = plan.clauses.filter(({ reads }) => reads.includes(slot));
    if (count?.votes == null || !readers.every(looksUp)) continue;
    tallies.set(slot, { clause: at(plan.clauses, count.index), votes: count.votes });
  }
  return tallies;
}

/** Returns the slot whose table a goal on `slot` reads. */
export function storedSlot({ tallies }: Pick<RoleContext, 'tallies'>, slot: number): number {
  return tallies.get(slot)?.votes.slot ?? slot;
}

export function slotsReadBy(
  context: Pick<RoleContext, 'tallies'>,
  plan: ClausePlan,
): readonly number[] {
  return [...new Set(plan.reads.map((slot) => storedSlot(context, slot)))];
}

/**
 * Chooses the integer column of the first index that most other indexes have, and moves those to the
 * front. A bad guess costs little, because the table then gives it up.
 */
function withLead({ indexes, types, isLattice, kind }: Table): Pick<Table, 'indexes' | 'lead'> {
  const having = (column: number) => indexes.filter((index) => index.includes(column));
  // A short index suggests that its columns almost identify a fact.
  const score = (column: number): number =>
    having(column).reduce((sum, { length }) => sum + 1 / length, 0);
  const candidates = isLattice || kind === 'Listed' ? [] : at(indexes, 0);
  const [lead] = candidates
    .filter((column) => types[column]?.kind === 'i64')
    .sort((a, b) => score(b) - score(a));
  if (lead === undefined || having(lead).every(({ length }) => length === 1))
    return { indexes, lead: null };
  return { indexes: [...new Set([...having(lead), ...indexes])], lead };
}

/**
 * Whether a clause is maintained by delta joins. A head with a default is too, although the Node
 * engine recomputes it, unless it can fault: whether it does depends on all of its `over`.
 */
export function isIncremental({ plan: role }: RoleContext, plan: ClausePlan): boolean {
  if (plan.strategy !== 'recompute' || plan.defaultDomains.length === 0)
    return plan.strategy === 'delta';
  return plan.goals.every(canStartDeltaJoin(plan.goals)) && !isPartial(plan, role.isTotal);
}

export function tableOf({ tables }: RoleContext, slot: number): Table {
  return defined(tables.get(slot), 'every slot that a clause uses has a table');
}

/** Emits the `Relation` that clauses read. `owner` is the `Tables`. */
export function relationOf({ name, isLattice }: Table, owner = 'db'): string {
  return `${owner}.${name}${isLattice ? '.merged' : ''}`;
}

/** Emits the parameter through which a function reads a table. */
export function parameterOf({ name, types }: Table): string {
  return `${name}: &Relation<${rowType(types)}>`;
}

/** A goal's arguments, and the columns whose values are known. `mayAdd` allows a new index. */
interface Lookup {
  readonly args: readonly Expression[];
  readonly known: readonly number[];
  readonly mayAdd: boolean;
}

/** Returns the number of the index by which a goal probes a table, or null for a scan. */
export function indexFor(table: Table, { args, known, mayAdd }: Lookup): number | null {
  const columns =
    table.kind === 'PerTick' || table.kind === 'Listed' ? probedColumns(args, known) : known;
  if (columns.length === 0) return null;
  const found = table.indexes.findIndex((index, number) => {
    if (!index.every((column) => columns.includes(column))) return false;
    // An index on only some of the columns will do if it is the key, or if none may be added.
    const isKey = number === 0 && table.kind !== 'Listed';
    return index.length === columns.length || isKey || !mayAdd;
  });
  if (found !== -1) return found;
  if (!mayAdd) return null;
  table.indexes.push(columns);
  return table.indexes.length - 1;
}

/** Emits a clause and its place in the source as a comment. */
export function sourceComment(
  { locate, plan }: RoleContext,
  { clause }: ClausePlan,
  marker: string,
): string {
  return comment(marker, `${locate(plan.role, clause) ?? clause.id}  ${printClause(clause)}`);
}
