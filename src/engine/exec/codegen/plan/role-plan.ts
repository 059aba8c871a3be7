/**
 * Plans a role before any code is emitted: the strategy of each clause, the order of the strata,
 * and the properties of each slot that determine its table.
 */

import { at, defined } from '../../../../base/assert.ts';
import { stronglyConnected } from '../../../../base/graph.ts';
import { atomOf, type Clause, isPersist } from '../../../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../../../language/ir/events.ts';
import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { hasWildcard } from '../../../../language/ir/pattern.ts';
import type { Program, Role } from '../../../../language/ir/program.ts';
import { visibleIn } from '../../../../language/ir/schema.ts';
import type { Type } from '../../../../language/ir/type.ts';
import type { Goal } from '../../goal.ts';
import { boundBy, evaluable, goalOf } from '../../goal.ts';
import { planHead } from '../../head.ts';
import { hasExpiry, type Layout, slotOfLiteral } from '../../layout.ts';
import { type IsTotal, totalityIn } from '../../total.ts';
import { range } from '../js-source.ts';
import { type ClausePlan, readsOf } from './clause-plan.ts';
import { exposeFailures } from './partial.ts';
import { findTransients, type Transients } from './transient.ts';
import { inlineViews } from './views.ts';

/**
 * A strongly connected component of the same-tick dependency graph, with the clauses that derive
 * it.
 */
export interface Stratum {
  readonly slots: readonly number[];
  readonly clauses: readonly ClausePlan[];
  readonly recursive: boolean;
}

export interface RolePlan {
  readonly program: Program;
  readonly role: Role;
  readonly layout: Layout;
  readonly isTotal: IsTotal;
  readonly clauses: readonly ClausePlan[];
  /** The strata in evaluation order. */
  readonly strata: readonly Stratum[];
  /**
   * By slot: whether it holds only in ticks with an event, or is transient and treated the same
   * way.
   */
  readonly isEvent: readonly boolean[];
  /**
   * By slot: whether its table is emptied after each tick, because no reader needs its old facts.
   */
  readonly isPerTick: readonly boolean[];
  readonly transient: Transients;
  /** The slots that only clauses read. Empty when the code measures. */
  readonly hidden: ReadonlySet<number>;
  readonly isLattice: readonly boolean[];
  /** By slot: whether it is expected to hold few facts. */
  readonly isSmall: readonly boolean[];
  /** The slots that `:+` clauses derive. */
  readonly carried: ReadonlySet<number>;
  /** The slots with a plain `persist r`. */
  readonly persisted: ReadonlySet<number>;
  /** The slots of the stable views that must be materialized. */
  readonly watched: ReadonlySet<number>;
  readonly columnTypes: readonly (readonly (Type | null)[])[];
  readonly keyColumns: readonly (readonly number[])[];
  /**
   * The least number of hash buckets per stored fact: 1, 2 or 4. One of four partitions sees every
   * fourth sequence number, and an unmixed hash of those uses only every fourth bucket.
   */
  readonly bucketsPerFact: number;
}

/**
 * Plans a checked role. `constant` evaluates constant expressions. `measure` disables the
 * optimizations that would hide a clause's derivations.
 */
export function planRole(
  program: Program,
  role: Role,
  layout: Layout,
  constant: (expression: Expression) => number,
  measure: boolean,
): RolePlan {
  const events = eventRelations(program, role);
  const isEvent = layout.names.map(
    (name, slot) => events.has(name) || layout.sites.some((site) => site.slot === slot),
  );
  const isTotal = totalityIn(program);
  const parts = role.parts === null ? 1 : constant(role.parts);
  const written = role.clauses.map((clause, index) =>
    planClause(clause, index, { layout, events, constant, isTotal }),
  );
  const hidden = measure ? noSlots : hiddenSlots(program, role, layout);
  const inlined = measure ? written : inlineViews(written, hidden, isTotal);
  const keyColumns = keyColumnsOf(program, role, layout);
  const transient = measure
    ? noTransients
    : transientsOf(role, layout, inlined, isEvent, keyColumns);
  const clauses = inlined.map((plan) =>
    transient.clauses.has(plan.index) ? { ...plan, strategy: 'event' as const } : plan,
  );
  const carried = new Set(
    clauses.flatMap(({ clause, slot }) => (clause.kind === 'next' ? [slot] : [])),
  );
  const strata = planStrata(
    clauses.filter(({ clause, strategy }) => clause.kind === 'now' && strategy !== 'view'),
    layout.names.length,
  );
  const neverMerged = new Set([...layout.stable.values(), ...layout.sites.map(({ slot }) => slot)]);
  const isLattice = layout.columns.map(
    (columns, slot) =>
      !neverMerged.has(slot) && columns.some(({ type }) => type.kind === 'lattice'),
  );
  const remembered = rememberedSlots(layout, clauses, strata);
  const slots = range(layout.names.length);
  const isTransient = (slot: number): boolean => transient.slots.has(slot);
  const isShortLived = (slot: number): boolean => isEvent[slot] === true || isTransient(slot);
  const actsAsEvent = (slot: number): boolean =>
    isEvent[slot] === true || (isTransient(slot) && !remembered.has(slot));
  const isPerTick = (slot: number): boolean =>
    isShortLived(slot) && !remembered.has(slot) && isLattice[slot] !== true;
  const isSmall = (slot: number): boolean =>
    isShortLived(slot) || transient.registers.has(slot) || hasFewFacts(role, layout, clauses, slot);
  return {
    program,
    role,
    layout,
    isTotal,
    clauses,
    strata,
    isEvent: slots.map(actsAsEvent),
    isPerTick: slots.map(isPerTick),
    transient,
    hidden,
    isLattice,
    isSmall: slots.map(isSmall),
    carried,
    persisted: new Set(clauses.flatMap((plan) => (isPersist(plan.clause) ? [plan.slot] : []))),
    watched: watchedSlots(program, layout, clauses, carried),
    columnTypes: layout.columns.map((columns) => columns.map((column) => column.type)),
    keyColumns,
    bucketsPerFact: [4, 2].find((stride) => parts % stride === 0) ?? 1,
  };
}

const noSlots: ReadonlySet<number> = new Set();
const noTransients: Transients = { registers: new Set(), slots: new Set(), clauses: new Set() };

/** Returns the slots whose old facts an incremental clause, a recursion or the disk needs. */
function rememberedSlots(
  layout: Layout,
  clauses: readonly ClausePlan[],
  strata: readonly Stratum[],
): ReadonlySet<number> {
  const overState = clauses.filter(({ strategy }) => strategy !== 'event');
  const read = overState.flatMap(({ reads }) => reads);
  return new Set([...read, ...recursiveSlots(strata), ...layout.stable.keys()]);
}

function recursiveSlots(strata: readonly Stratum[]): readonly number[] {
  return strata.filter(({ recursive }) => recursive).flatMap(({ slots }) => slots);
}

/** Returns the slots of the relations without initial facts, disk, expiry or lattice columns. */
function ordinarySlots(role: Role, layout: Layout): readonly number[] {
  const initial = new Set(role.initial.map(({ relation }) => relation));
  return role.relations.flatMap(({ name, columns, durable }, slot) => {
    const isLattice = columns.some(({ type }) => type.kind === 'lattice');
    return initial.has(name) || durable || hasExpiry(layout, slot) || isLattice ? [] : [slot];
  });
}

function transientsOf(
  role: Role,
  layout: Layout,
  clauses: readonly ClausePlan[],
  isEvent: readonly boolean[],
  keyColumns: readonly (readonly number[])[],
): Transients {
  const sameTick = clauses.filter(({ clause }) => clause.kind === 'now');
  const recursive = recursiveSlots(planStrata(sameTick, layout.names.length));
  const candidates = ordinarySlots(role, layout).filter(
    (slot) => isEvent[slot] !== true && !recursive.includes(slot),
  );
  const arityOf = (slot: number): number => layout.columns[slot]?.length ?? 0;
  return findTransients(clauses, { keyColumns, arityOf, candidates: new Set(candidates) });
}

interface ClauseSite {
  readonly layout: Layout;
  readonly events: ReadonlySet<string>;
  readonly isTotal: IsTotal;
  readonly constant: (expression: Expression) => number;
}

function planClause(clause: Clause, index: number, site: ClauseSite): ClausePlan {
  const { layout, events, constant, isTotal } = site;
  const written = clause.body.map((literal) =>
    goalOf(literal, (each) => slotOfLiteral(layout, each, constant)),
  );
  const goals = exposeFailures(evaluable(written), isTotal);
  const head = planHead(clause.head);
  const slotOf = (relation: string): number =>
    defined(layout.slotOf.get(relation), 'the checker resolves every relation name');
  const overs = head.fallbacks.map(({ over }) => ({
    slot: slotOf(over.relation),
    args: over.args,
  }));
  const mustRecompute =
    head.shape === 'index' || overs.length > 0 || !goals.every(canStartDeltaJoin(goals));
  const stateStrategy = mustRecompute ? 'recompute' : 'delta';
  return {
    clause,
    index,
    goals,
    head,
    strategy: isEventClause(clause, events) ? 'event' : stateStrategy,
    slot: clause.kind === 'send' ? -1 : slotOf(clause.head.relation),
    reads: readsOf(goals, overs),
    defaultDomains: overs,
  };
}

/**
 * Returns a test of whether a delta join can start from a goal. A negated goal qualifies only if
 * each argument is `_` or is fully bound by other goals.
 */
export function canStartDeltaJoin(goals: readonly Goal[]): (goal: Goal) => boolean {
  return (goal) => {
    if (goal.kind !== 'absent') return true;
    const elsewhere = boundBy(goals);
    return goal.args.every(
      (arg) =>
        arg.kind === 'wildcard' ||
        (!hasWildcard(arg) && variablesOf(arg).every((name) => elsewhere.has(name))),
    );
  };
}

function planStrata(derivations: readonly ClausePlan[], slotCount: number): readonly Stratum[] {
  const byHead: ClausePlan[][] = Array.from({ length: slotCount }, () => []);
  const reads: number[][] = Array.from({ length: slotCount }, () => []);
  for (const plan of derivations) {
    byHead[plan.slot]?.push(plan);
    reads[plan.slot]?.push(...plan.reads);
  }
  const components = stronglyConnected(range(slotCount), (slot) => reads[slot] ?? []);
  return components.flatMap(({ nodes: slots, cyclic }): readonly Stratum[] => {
    const clauses = slots.flatMap((slot) => byHead[slot] ?? []).sort((a, b) => a.index - b.index);
    return clauses.length === 0 ? [] : [{ slots, clauses, recursive: cyclic }];
  });
}

/**
 * Returns the relations that no invariant, initial fact, dependency, disk, expiry or lattice
 * observes.
 */
function hiddenSlots(program: Program, role: Role, layout: Layout): ReadonlySet<number> {
  const named = new Set(
    program.invariants
      .flatMap((invariant) => [...invariant.body, ...invariant.conclusion])
      .map((literal) => atomOf(literal)?.relation),
  );
  const isObserved = (slot: number): boolean => {
    const { name, dependencies } = at(role.relations, slot);
    return named.has(name) || dependencies.length > 0;
  };
  return new Set(ordinarySlots(role, layout).filter((slot) => !isObserved(slot)));
}

/**
 * Whether the slot is a member list, a nullary relation, a relation with an empty key, or a global
 * aggregate.
 */
function hasFewFacts(
  role: Role,
  layout: Layout,
  clauses: readonly ClausePlan[],
  slot: number,
): boolean {
  const arity = at(layout.columns, slot).length;
  if (arity === 0 || layout.members.some((list) => list.slot === slot)) return true;
  const dependencies = role.relations[slot]?.dependencies ?? [];
  if (dependencies.some(({ from, to }) => from.length === 0 && to.length === arity)) return true;
  const writers = clauses.filter((plan) => plan.slot === slot);
  const isGlobalAggregate = ({ head }: ClausePlan): boolean =>
    head.shape === 'aggregate' && head.parts.every((part) => part.kind !== 'plain');
  return writers.length > 0 && writers.every(isGlobalAggregate);
}

/**
 * Returns the stable views that a clause or invariant reads, and those of relations that are not
 * carried, where the view is the only copy of the disk.
 */
function watchedSlots(
  program: Program,
  layout: Layout,
  clauses: readonly ClausePlan[],
  carried: ReadonlySet<number>,
): ReadonlySet<number> {
  const readByClauses = new Set(clauses.flatMap(({ reads }) => reads));
  const literals = program.invariants.flatMap(({ body, conclusion }) => [...body, ...conclusion]);
  const stableLiterals = literals.filter(({ kind }) => kind === 'stable');
  const readByInvariants = new Set(stableLiterals.map((literal) => atomOf(literal)?.relation));
  const watched = new Set<number>();
  for (const [slot, view] of layout.stable) {
    const isRead = readByClauses.has(view) || readByInvariants.has(layout.names[slot]);
    if (isRead || !carried.has(slot)) watched.add(view);
  }
  return watched;
}

/** Returns each slot's shortest non-empty declared key, or all columns if it has none. */
function keyColumnsOf(
  program: Program,
  role: Role,
  layout: Layout,
): readonly (readonly number[])[] {
  const visible = visibleIn(program, role);
  return layout.columns.map((columns, slot) => {
    const name = (layout.names[slot] ?? '').replace(/^stable /, '');
    const all = columns.map((_, column) => column);
    let shortest = all;
    for (const { from, to } of visible.get(name)?.dependencies ?? []) {
      const isKey = columns.every((each) => from.includes(each.name) || to.includes(each.name));
      if (!isKey || from.length === 0) continue;
      const key = all.filter((column) => from.includes(at(columns, column).name));
      if (key.length < shortest.length) shortest = key;
    }
    return shortest;
  });
}

/** Whether all readers of an event slot derive the same facts if an event occurs twice. */
export function toleratesDuplicates({ clauses, strata }: RolePlan, slot: number): boolean {
  const isRecursive = strata.some(
    (stratum) => stratum.recursive && stratum.clauses.some(({ reads }) => reads.includes(slot)),
  );
  const readers = clauses.filter(({ reads }) => reads.includes(slot));
  return (
    !isRecursive &&
    readers.every(
      ({ clause, head, strategy }) =>
        strategy === 'event' &&
        clause.kind !== 'send' &&
        (head.shape === 'plain' || head.shape === 'index'),
    )
  );
}
