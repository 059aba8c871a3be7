/**
 * The state that all emitters of one module share: the role's plan, its tables and its functions.
 * This file also chooses each table's representation and emits the derivation of a head fact.
 */

import { defined } from '../../../base/assert.ts';
import { outboundChannels } from '../../../language/ir/schema.ts';
import type { Type } from '../../../language/ir/type.ts';
import type { Goal } from '../goal.ts';
import { hasExpiry } from '../layout.ts';
import type { ExecLimits } from '../node-code.ts';
import { type ExpressionContext, FunctionWriter } from './emit-expression.ts';
import type { JoinContext, JoinWriter } from './join-writer.ts';
import { type Lines, list, literal, range } from './js-source.ts';
import { accessesOf, probedColumns, removalColumns } from './plan/access-patterns.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { joinOrderIn } from './plan/delta-join.ts';
import { logClause, tailColumn } from './plan/logs.ts';
import type { RolePlan } from './plan/role-plan.ts';
import { toleratesDuplicates } from './plan/role-plan.ts';
import { solutionsDiffer } from './plan/solutions.ts';
import { virtualCountOf } from './plan/virtual-counts.ts';
import { Table } from './storage/table.ts';
import type { Carry, TableOptions } from './storage/table-options.ts';

/** The tables of a slot. All four are the same table unless the relation has lattice columns. */
export interface SlotTables {
  /** The table that clauses read. */
  readonly holds: Table;
  /** The table that receives derivations, before lattice columns are merged. */
  readonly derived: Table;
  /** Like `derived` and `holds`, for the derivations of `:+` clauses. */
  readonly nextDerived: Table;
  readonly nextHolds: Table;
}

export interface ModuleContext {
  readonly plan: RolePlan;
  readonly limits: ExecLimits;
  readonly measure: boolean;
  readonly slots: readonly SlotTables[];
  /**
   * By send clause over state: the messages that its body derives, so that only new ones are sent.
   */
  readonly held: ReadonlyMap<number, Table>;
  /** By channel: the messages of this tick, with the destination in the first column. */
  readonly out: ReadonlyMap<string, Table>;
  readonly functions: FunctionWriter;
  readonly join: JoinContext;
}

/** Creates the tables of a planned role. With `measure`, the code counts derivations per clause. */
export function makeContext(plan: RolePlan, limits: ExecLimits, measure: boolean): ModuleContext {
  let count = 0;
  const make: MakeTable = (title, slot, carry, extra = {}) => {
    const types = extra.types ?? defined(plan.columnTypes[slot], 'a slot has columns');
    return new Table('t', count++, {
      title,
      types,
      carry,
      keyColumns: range(types.length),
      removedBy: [],
      isEvent: false,
      mayRepeat: false,
      isRaw: false,
      virtualCount: null,
      isRecursive: false,
      bucketsPerFact: extra.isEvent === true ? 1 : plan.bucketsPerFact,
      isPooled: extra.isRecursive !== true,
      isLongLived: false,
      tailBy: null,
      ...extra,
    });
  };
  const slots = plan.layout.names.map((_, slot) => slotTables(plan, slot, make));
  linkDisk(plan, slots);
  const send = plan.clauses.filter(({ clause }) => clause.kind === 'send');
  const channels = outboundChannels(plan.program, plan.role.name);
  const typesOf = (channel: string): readonly (Type | null)[] => [
    { kind: 'id', role: '' },
    ...(channels.find((each) => each.name === channel)?.columns ?? []).map(({ type }) => type),
  ];
  // The tables of messages belong to no slot.
  const noSlot = -1;
  const out = new Map<string, Table>();
  for (const name of new Set(send.map(({ clause }) => clause.head.relation))) {
    out.set(name, make(`${name} sent`, noSlot, 'none', { types: typesOf(name), isEvent: true }));
  }
  const held = new Map<number, Table>();
  for (const { index, clause, strategy } of send) {
    if (strategy === 'event') continue;
    const name = clause.head.relation;
    held.set(index, make(`${name} held`, noSlot, 'none', { types: typesOf(name) }));
  }
  const functions = new FunctionWriter(plan.program, plan.role);
  const expressions: ExpressionContext = { program: plan.program, role: plan.role, functions };
  const join: JoinContext = {
    expressions,
    tableOf: (slot) => defined(slots[slot], 'a slot of the role').holds,
    columnTypes: (slot) => defined(plan.columnTypes[slot], 'a slot of the role'),
    isTotal: plan.isTotal,
    onFailure: 'failed(thrown);',
    stepsMax: Number.isFinite(limits.joinStepsMax) ? limits.joinStepsMax : null,
  };
  return { plan, limits, measure, slots, held, out, functions, join };
}

type MakeTable = (
  title: string,
  slot: number,
  carry: Carry,
  extra?: Partial<TableOptions>,
) => Table;

function slotTables(plan: RolePlan, slot: number, make: MakeTable): SlotTables {
  const { layout } = plan;
  const name = layout.names[slot] ?? '';
  const isEvent = plan.isPerTick[slot] === true;
  const keyColumns = plan.keyColumns[slot] ?? [];
  const isRecursive = plan.strata.some(
    (stratum) => stratum.recursive && stratum.slots.includes(slot),
  );
  const isStatic = [...layout.statics, ...layout.members].some((each) => each.slot === slot);
  if (plan.isLattice[slot] === true) {
    const derived = make(`${name} before merging`, slot, isStatic ? 'given' : 'next');
    const holds = make(name, slot, 'none', { isRecursive });
    if (!plan.carried.has(slot))
      return { holds, derived, nextDerived: derived, nextHolds: derived };
    const nextDerived = make(`${name} in the next tick, before merging`, slot, 'none');
    const nextHolds = make(`${name} in the next tick`, slot, 'none');
    return { holds, derived, nextDerived, nextHolds };
  }
  const stableOf = Array.from(layout.stable).find(([, stable]) => stable === slot)?.[0];
  const isGiven = isStatic || (stableOf !== undefined && plan.carried.has(stableOf));
  let carry: Carry = 'none';
  if (isGiven) carry = 'given';
  else if (plan.persisted.has(slot)) carry = 'persist';
  else if (plan.carried.has(slot) || stableOf !== undefined) carry = 'next';
  const mayRepeat = isEvent && toleratesDuplicates(plan, slot);
  const isRaw = mayRepeat && isOnlyScanned(plan, slot);
  const virtualCount = virtualCountOf(plan, slot);
  const extra = { isEvent, mayRepeat, isRaw, virtualCount, isRecursive, keyColumns };
  const isLog = !isRecursive && logClause(plan, slot) !== null;
  const table = make(name, slot, carry, {
    ...extra,
    removedBy: removalColumns(plan, slot),
    isLongLived: isLog || (!isRecursive && layout.stable.has(stableOf ?? slot)),
    tailBy: isLog ? tailColumn(plan, slot) : null,
  });
  return { holds: table, derived: table, nextDerived: table, nextHolds: table };
}

/** Whether the slot is a channel with columns that clauses only scan and never probe. */
function isOnlyScanned({ clauses, layout, isSmall }: RolePlan, slot: number): boolean {
  const isChannel = [...layout.channels.values()].includes(slot);
  if (!isChannel || layout.columns[slot]?.length === 0) return false;
  if (hasExpiry(layout, slot)) return false;
  const domains = clauses.flatMap(({ defaultDomains }) => defaultDomains);
  if (domains.some((domain) => domain.slot === slot)) return false;
  const accesses = clauses
    .filter(({ reads }) => reads.includes(slot))
    .flatMap((plan) => accessesOf(plan, (other) => isSmall[other] === true))
    .filter((access) => access.slot === slot);
  return accesses.every(({ args, known, isAbsent }) =>
    isAbsent ? known.length === 0 : probedColumns(args, known).length === 0,
  );
}

/**
 * Hooks each durable relation to the disk. The facts that it carries are written, and its stable
 * view holds them in the next tick.
 */
function linkDisk(plan: RolePlan, slots: readonly SlotTables[]): void {
  for (const [slot, stable] of plan.layout.stable) {
    const isCarried = plan.carried.has(slot);
    const { derived } = defined(slots[isCarried ? slot : stable], 'a slot of the role');
    const flips = isCarried && plan.watched.has(stable) ? [`flip_${slot}(r, q);`] : [];
    derived.keepOnDisk([
      `if (q === 1) { FLUSHED = true; store_${slot}(r); } else erase_${slot}(r);`,
      ...flips,
    ]);
  }
}

/**
 * How a derivation is recorded:
 * - `once`: it supports the fact for this tick only.
 * - `signed`: `sg` is added to the fact's derivation count.
 * - `listed`: it is counted and listed, so that the next recomputation can retract it.
 * - `found`: it is inserted into the worklist of a recursive stratum.
 */
export type Counting = 'once' | 'signed' | 'listed' | 'found';

/**
 * Emits the statements that record one derivation. `record` is the head fact's record, if known.
 */
export function emitDerivation(
  context: ModuleContext,
  plan: ClausePlan,
  values: readonly string[],
  counting: Counting,
  record: string | null = null,
): Lines {
  const { clause, index, slot } = plan;
  const sign = counting === 'signed' ? 'sg' : '1';
  const meter = context.measure ? [`METER.row(${index}, ${sign}, ${list(values)});`] : [];
  if (counting === 'found') {
    const found = context.measure ? [`METER.found(${index}, ${list(values)});`] : [];
    return [...found, `insert_${slot}(${values.join(', ')});`];
  }
  if (clause.kind === 'send' && counting === 'once') {
    const isUnique = plan.head.shape === 'plain' && solutionsDiffer(plan);
    return [...meter, emitSend(context, plan, values, { isUnique })];
  }
  const table = targetOf(context, plan);
  const isNext = clause.kind === 'next' && table === context.slots[slot]?.derived;
  const put =
    record === null
      ? `put_${table.id}(${values.join(', ')})`
      : `touch_${table.id}(${record}); ${record}`;
  if (counting === 'once') {
    if (table.options.isEvent) return [...meter, `${put};`];
    return [...meter, `${table.support(put, isNext ? 'u' : 't')} = T;`];
  }
  const support = isNext ? 'k' : 's';
  if (counting === 'signed') return [...meter, table.count(support, record, values)];
  return [
    ...meter,
    `{ const r = ${put}; ${table.support('r', support)} += 1; P_${index}.push(r); }`,
  ];
}

/** Emits a send. `isUnique` states that the clause never derives a message twice in one tick. */
export function emitSend(
  context: ModuleContext,
  { clause, index }: ClausePlan,
  values: readonly string[],
  { isUnique }: { readonly isUnique: boolean },
): string {
  const id = context.out.get(clause.head.relation)?.id;
  return `${isUnique ? 'post' : 'send'}_${id}(${[literal(index), ...values].join(', ')});`;
}

export function tablesOf(context: ModuleContext, slot: number): SlotTables {
  return defined(context.slots[slot], 'a slot of the role');
}

/** Returns the table that receives the clause's derivations. */
export function targetOf(context: ModuleContext, plan: ClausePlan): Table {
  if (plan.clause.kind === 'send') {
    return defined(context.held.get(plan.index), 'a send clause without an event is held');
  }
  const tables = tablesOf(context, plan.slot);
  return plan.clause.kind === 'now' ? tables.derived : tables.nextDerived;
}

/** Returns the record field that counts the clause's derivations (storage/table.ts). */
export function supportOf(context: ModuleContext, plan: ClausePlan): 's' | 'k' {
  const table = targetOf(context, plan);
  return plan.clause.kind === 'next' && table === context.slots[plan.slot]?.derived ? 'k' : 's';
}

/** Returns the goals in join order, given the variables that are already bound. */
export function inJoinOrder(
  context: ModuleContext,
  goals: readonly Goal[],
  bound: Iterable<string>,
): readonly Goal[] {
  return joinOrderIn(context.plan, goals, bound).map((at) => defined(goals[at], 'a goal'));
}

/** Adds the goals to a join, in join order. They read the new state. */
export function joinGoals(
  context: ModuleContext,
  writer: JoinWriter,
  goals: readonly Goal[],
): void {
  for (const goal of inJoinOrder(context, goals, writer.bound)) writer.goal({ goal, mode: 'n' });
}
