/**
 * Splits a component for partial partitioning. The channels without a key are the
 * replicated inputs. State that depends only on them is replicated on every partition, and
 * everything else is partitioned.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/collections.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { reachable } from '../../../src/base/graph.ts';
import { persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import {
  type Component,
  channelsReadBy,
  derivations,
  readersOf,
  referencesOf,
} from '../../../src/language/analysis/component.ts';
import { eventClause, eventRelations } from '../../../src/language/analysis/events.ts';
import { plain } from '../../../src/language/ir/build.ts';
import {
  type Atom,
  atomOf,
  atomsOf,
  type Clause,
  type Literal,
} from '../../../src/language/ir/clause.ts';
import { type Expression, variable } from '../../../src/language/ir/expression.ts';
import type {
  Channel,
  Program,
  Relation,
  Role,
  StaticRelation,
} from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import { asComponent } from '../cut.ts';

/**
 * An aggregate over partitioned facts. Each partition computes a share, and the coordinator
 * combines the shares. If the aggregate cannot be computed from shares, the partitions report the
 * facts themselves, and the coordinator runs the clause.
 */
export interface Sum {
  readonly relation: Relation;
  readonly clause: Clause;
  /** The relation whose facts the partitions report: `relation`, or that of `over`. */
  readonly reported: Relation;
  /** How the shares are combined. Null if the facts of `over` are gathered instead. */
  readonly fold: Fold | null;
  /** The only body atom over partitioned facts. */
  readonly over: Atom;
  /** A replicated atom without which the aggregate has no result, or null if there is none. */
  readonly trigger: Atom | null;
}

interface Fold {
  /** The index of the aggregate column in the head. */
  readonly column: number;
  readonly operator: 'count' | 'min' | 'max';
}

/** The channels and clauses of a component, split into replicated and partitioned ones. */
export interface Split {
  readonly role: string;
  readonly replicatedInputs: readonly Channel[];
  /** The keyed inputs: channels whose messages are partitioned. */
  readonly inputs: readonly Channel[];
  /** The clauses that derive replicated state. */
  readonly replicated: readonly Clause[];
  /** The sending clauses that depend only on replicated state. The coordinator runs them. */
  readonly replicatedSends: readonly Clause[];
  readonly partitioned: readonly Clause[];
  readonly sums: readonly Sum[];
  /** The sending clauses that read a sum. */
  readonly sumSends: readonly Clause[];
}

/**
 * Splits a component, given its keyed channels. Returns null if every channel is keyed, or if a
 * clause reads a sum together with other partitioned facts.
 */
export function splitByKeyedChannels(
  view: ComponentView,
  keyed: ReadonlySet<string>,
  { withSums }: { readonly withSums: boolean },
): Split | null {
  const component = asComponent(view);
  const readOf = (clause: Clause): readonly string[] => referencesOf(component, clause);
  const channels = readChannels(view);
  const replicatedInputs = channels.filter(({ name }) => !keyed.has(name));
  if (replicatedInputs.length === 0) return null;
  const partitionedNames = downstreamOf(keyed, component);
  const isPartitioned = (clause: Clause): boolean =>
    readOf(clause).some((name) => partitionedNames.has(name)) ||
    partitionedNames.has(clause.head.relation);
  const replicated = component.clauses.filter((clause) => !isPartitioned(clause));
  const rest = component.clauses.filter(isPartitioned);
  const aggregates = withSums ? sumsOf(component, rest, partitionedNames) : [];
  // Next to a sum that a round triggers, an aggregate without a trigger is one within each key.
  const triggered = aggregates.filter(({ trigger }) => trigger !== null);
  const sums = triggered.length > 0 ? triggered : aggregates;
  const sumNames = new Set(sums.map(({ relation }) => relation.name));
  const readsSum = (clause: Clause): boolean => readOf(clause).some((name) => sumNames.has(name));
  const sumSends = rest.filter(readsSum);
  const mixed = sumSends.some((clause) =>
    readOf(clause).some((name) => partitionedNames.has(name) && !sumNames.has(name)),
  );
  if (mixed) return null;
  return {
    role: view.component.role,
    replicatedInputs,
    inputs: channels.filter(({ name }) => keyed.has(name)),
    replicated: replicated.filter(({ kind }) => kind !== 'send'),
    replicatedSends: replicated.filter(({ kind }) => kind === 'send'),
    partitioned: rest.filter((each) => !readsSum(each) && !sumNames.has(each.head.relation)),
    sums,
    sumSends,
  };
}

/** Returns the channels that the component reads, in declaration order. */
export function readChannels(view: ComponentView): readonly Channel[] {
  const read = channelsReadBy(asComponent(view));
  return view.program.channels.filter(({ name }) => read.has(name));
}

/** Returns the channels and all relations that depend on them. Outputs are not followed. */
export function downstreamOf(
  keyed: ReadonlySet<string>,
  component: Component,
): ReadonlySet<string> {
  const readers = readersOf(component);
  return reachable(keyed, (name) => {
    const local = (readers.get(name) ?? []).filter(({ kind }) => kind !== 'send');
    return local.map(({ head }) => head.relation);
  });
}

/** Finds the aggregates over a single partitioned atom that only sending clauses read. */
function sumsOf(
  component: Component,
  rest: readonly Clause[],
  partitionedNames: ReadonlySet<string>,
): readonly Sum[] {
  const isRest = new Set(rest);
  return rest.flatMap((clause) => {
    const sum = asSum(component, clause, partitionedNames);
    if (sum === null) return [];
    const { name } = sum.relation;
    const derivers = (derivations(component).get(name) ?? []).filter((each) => isRest.has(each));
    const readers = readersOf(component).get(name) ?? [];
    const isOnlySent = readers.length > 0 && readers.every(({ kind }) => kind === 'send');
    return derivers.length === 1 && isOnlySent ? [sum] : [];
  });
}

/** Returns null unless the clause aggregates a single partitioned atom. */
function asSum(
  component: Component,
  clause: Clause,
  partitionedNames: ReadonlySet<string>,
): Sum | null {
  const { kind, head, body } = clause;
  const aggregates = head.args.filter((arg) => arg.kind === 'aggregate');
  if (kind !== 'now' || aggregates.length === 0) return null;

  const isPartitioned = (atom: Atom | null): boolean =>
    atom !== null && partitionedNames.has(atom.relation);
  const groups = aggregates.flatMap(({ fallback }) => fallback?.over ?? []);
  if (groups.some(isPartitioned)) return null;
  const [only, ...more] = body.filter((literal) => isPartitioned(atomOf(literal)));
  if (only?.kind !== 'atom' || more.length > 0) return null;

  const fold = foldOf(clause);
  const trigger = groups[0] ?? presentIn(clause, component, partitionedNames);
  // Without a trigger, it is more likely an aggregate within each key.
  if (fold === null && trigger === null) return null;

  const declared = (name: string): Relation | undefined =>
    component.role.relations.find((each) => each.name === name);
  const relation = declared(head.relation);
  const reported = fold === null ? declared(only.atom.relation) : relation;
  if (relation === undefined || reported === undefined) return null;
  return { relation, clause, reported, fold, over: only.atom, trigger };
}

/** Returns the first positive atom that is replicated and empty whenever the node is settled. */
function presentIn(clause: Clause, component: Component, partitioned: ReadonlySet<string>) {
  const atoms = clause.body.flatMap((literal) => (literal.kind === 'atom' ? [literal.atom] : []));
  const isTrigger = ({ relation }: Atom): boolean =>
    !partitioned.has(relation) && isTransient(component, relation);
  return atoms.find(isTrigger) ?? null;
}

/**
 * Checks whether a relation is empty whenever the node is settled. That is true of an event, and of
 * a relation that only events derive for the next tick. It is also true if each fact removes the
 * fact that derives it, as in `answers(i) :- owed(i), ..` with `persist owed(i) until answers(i)`.
 */
export function isTransient(component: Component, name: string): boolean {
  if (eventRelations(component).has(name) || channelsReadBy(component).has(name)) return true;
  const derivers = localDerivers(component, name);
  if (derivers.length === 0) return false;
  return (
    derivers.every((clause) => removesItsCause(component, clause)) ||
    derivers.every((clause) => eventClause(component, clause))
  );
}

/** Checks whether a `:-` clause copies a fact that is kept only until the copy holds. */
function removesItsCause(component: Component, clause: Clause): boolean {
  if (clause.kind !== 'now') return false;
  const endsWithCopy = (deriver: Clause): boolean => {
    if (deriver.kind === 'now') return eventClause(component, deriver);
    const negated = deriver.body.flatMap((each) => (each.kind === 'negated' ? each.atom : []));
    return negated.some(
      (atom) => atom.relation === clause.head.relation && hasHeadArguments(atom, deriver),
    );
  };
  return clause.body.some((literal) => {
    if (literal.kind !== 'atom' || !hasHeadArguments(literal.atom, clause)) return false;
    const derivers = localDerivers(component, literal.atom.relation);
    return derivers.length > 0 && derivers.every(endsWithCopy);
  });
}

function localDerivers(component: Component, relation: string): readonly Clause[] {
  const derivers = derivations(component).get(relation) ?? [];
  return derivers.filter(({ kind }) => kind !== 'send');
}

function hasHeadArguments(atom: Atom, { head }: Clause): boolean {
  return canonicalJson(atom.args.map(plain)) === canonicalJson(head.args);
}

/**
 * Returns the clause's only aggregate if it can be computed from shares, or else null. A count may
 * default only to 0, because every empty partition contributes the default. A share of a `sum` may
 * overflow where the total does not.
 */
function foldOf({ head }: Clause): Fold | null {
  const column = head.args.findIndex((arg) => arg.kind === 'aggregate');
  const folded = head.args[column];
  if (folded?.kind !== 'aggregate') return null;
  if (head.args.some((arg, at) => at !== column && arg.kind !== 'plain')) return null;
  const { aggregate: operator, fallback, of } = folded;
  if (operator === 'count') {
    return fallback === null || isZero(fallback.value) ? { column, operator } : null;
  }
  const isExtreme = operator === 'min' || operator === 'max';
  return isExtreme && fallback === null && of.length === 1 ? { column, operator } : null;
}

function isZero(value: Expression): boolean {
  return value.kind === 'int' && value.value === 0;
}

/** Returns the clauses of the sums that run on each partition, or those that the coordinator runs. */
export function sumClauses({ sums }: Split, side: 'partition' | 'coordinator'): readonly Clause[] {
  const own = sums.filter(({ fold }) => (side === 'partition' ? fold !== null : fold === null));
  return own.map(({ clause }) => clause);
}

/** Returns the replicated clauses that partitioned clauses depend on, transitively. */
export function neededCopies(split: Split, component: Component): readonly Clause[] {
  const readBy = (clause: Clause): readonly string[] => referencesOf(component, clause);
  const read = [...split.partitioned, ...sumClauses(split, 'partition')].flatMap(readBy);
  const triggers = split.sums.flatMap(({ trigger }) => trigger?.relation ?? []);
  const derivers = groupBy(split.replicated, ({ head }) => head.relation);
  const needed = reachable([...read, ...triggers], (name) =>
    (derivers.get(name) ?? []).flatMap(readBy),
  );
  return split.replicated.filter((clause) => needed.has(clause.head.relation));
}

/** Returns the relations that the clauses read through `stable`. */
export function readOnDisk(clauses: readonly Clause[]): ReadonlySet<string> {
  const literals = clauses.flatMap(({ body }) => body);
  const stable = literals.filter((literal) => literal.kind === 'stable');
  return new Set(stable.map(({ atom }) => atom.relation));
}

/** Returns the replicated relations that a partition reads through `stable`. */
export function replicatedOnDisk(split: Split, copies: readonly Clause[]): readonly string[] {
  const read = readOnDisk([...copies, ...split.partitioned, ...sumClauses(split, 'partition')]);
  return [...read].filter((name) => split.replicated.some(({ head }) => head.relation === name));
}

/** Returns the copied relations that can hold facts in the first tick, initial or recovered. */
export function seeds(view: ComponentView, copies: readonly Clause[]): readonly Relation[] {
  const heads = new Set(copies.map((clause) => clause.head.relation));
  const initial = new Set(view.role.initial.map((fact) => fact.relation));
  return view.role.relations.filter(
    ({ name, durable }) => heads.has(name) && (durable || initial.has(name)),
  );
}

/**
 * Checks whether the clause persists a relation, and needs no other fact for it. Such a clause may
 * run before a partition's first round.
 */
export function onlyPersists(clause: Clause): boolean {
  const persistence = persistenceOf(clause);
  if (persistence?.kind !== 'guarded') return persistence !== null;
  return persistence.guards.every(({ kind }) => ['negated', 'condition', 'bind'].includes(kind));
}

/**
 * Returns the ticks that a partition needs after a restart to make up for a round that it missed.
 * Deleting garbage takes one. A round that adds facts takes two, because the messages that announce
 * them wait for the flush.
 */
export function recoveryTicks(view: ComponentView, split: Split): 0 | 1 | 2 {
  const events = eventRelations(asComponent(view));
  const isDurable = ({ kind, head }: Clause): boolean =>
    kind !== 'send' && relationNamed(view, head.relation).durable;
  const written = split.partitioned.filter(isDurable);
  const needsEvent = (clause: Clause): boolean => eventClause(asComponent(view), clause);
  if (written.some((each) => persistenceOf(each) === null && !needsEvent(each))) return 2;
  const hasStateGuard = ({ head, body }: Clause): boolean =>
    body.some((literal) => {
      const name = atomOf(literal)?.relation;
      return name === undefined || (name !== head.relation && !events.has(name));
    });
  const collectsGarbage = written.some((clause) => clause.kind === 'next' && hasStateGuard(clause));
  return collectsGarbage ? 1 : 0;
}

export function relationNamed(view: ComponentView, name: string): Relation {
  const found = view.role.relations.find((each) => each.name === name);
  return defined(found, 'names are taken from clauses of the role');
}

/**
 * Views the partitioned clauses as a standalone component. Replicated relations and inputs become
 * static tables, and each sum becomes a clause that collects the partition's share.
 */
export function partitionedView(view: ComponentView, split: Split): ComponentView {
  const replicated = new Set(split.replicated.map((clause) => clause.head.relation));
  const table = (name: string, columns: readonly Column[]): StaticRelation => {
    // Drop the dependencies: they hold within one tick, but on a table they would hold across
    // ticks.
    return { name, columns, dependencies: [], facts: [] };
  };
  const statics = [
    ...view.role.statics,
    ...view.role.relations
      .filter(({ name }) => replicated.has(name))
      .map(({ name, columns }) => table(name, columns)),
    ...split.replicatedInputs.map(({ name, columns }) => table(name, columns)),
  ];
  const clauses = [
    ...split.partitioned.map((clause) => withoutStable(clause, replicated)),
    ...split.sums.map(shareClause),
  ];
  const read = new Set(clauses.flatMap(atomsOf).map(({ relation }) => relation));
  const heads = new Set(clauses.map((clause) => clause.head.relation));
  const role: Role = {
    ...view.role,
    relations: [
      ...view.role.relations.filter(({ name }) => !replicated.has(name)),
      ...split.sums.map((sum) => shareRelation(view, sum)),
    ],
    statics,
    timers: view.role.timers.filter((timer) => read.has(timer.name)),
    initial: view.role.initial.filter(
      ({ relation }) => !replicated.has(relation) && (read.has(relation) || heads.has(relation)),
    ),
    clauses,
  };
  const program: Program = {
    ...view.program,
    roles: view.program.roles.map((each) => (each.name === role.name ? role : each)),
  };
  return { ...view, component: { ...view.component, clauses }, role, program };
}

/** Turns `stable` reads of the tables into plain ones. An unchanged clause keeps its identity. */
function withoutStable(clause: Clause, tables: ReadonlySet<string>): Clause {
  const body = clause.body.map((literal): Literal => {
    const isTable = literal.kind === 'stable' && tables.has(literal.atom.relation);
    return isTable ? { kind: 'atom', atom: literal.atom } : literal;
  });
  const isUnchanged = body.every((literal, at) => literal === clause.body[at]);
  return isUnchanged ? clause : { ...clause, body };
}

/** Declares the relation that holds a partition's input facts for a sum. */
function shareRelation(view: ComponentView, { relation, over }: Sum): Relation {
  const inputColumns = columnsOf(view, over.relation);
  const columns = over.args.map((_, at) => ({
    name: `c${at + 1}`,
    type: inputColumns[at]?.type ?? INT,
  }));
  return { name: shareOf(relation.name), columns, dependencies: [], durable: false };
}

/** Builds the clause that collects a partition's input facts for a sum. */
function shareClause({ relation, clause, over }: Sum): Clause {
  const args = over.args.map((_, at) => variable(`c${at + 1}`));
  return {
    id: `${clause.id} share`,
    kind: 'now',
    head: {
      relation: shareOf(relation.name),
      args: args.map((value) => ({ kind: 'plain', value })),
      destination: null,
    },
    body: [{ kind: 'atom', atom: { ...over, args } }],
    written: 'clause',
  };
}

function shareOf(sum: string): string {
  return `share of ${sum}`;
}

export function columnsOf(view: ComponentView, name: string): readonly Column[] {
  const relation = view.role.relations.find((each) => each.name === name);
  const channel = channelNamed(view.program, name);
  return relation?.columns ?? channel?.columns ?? [];
}
