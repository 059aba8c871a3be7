/**
 * The scope of the channel flag `stale` (ADR 41): which state a stale output may read incompletely.
 * This is part of the language's meaning, so the optimizer and both checkers start from it.
 */

import { groupByEach } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { type Clause, isPersist, namesReadBy } from './clause.ts';
import { eventRelations, isEventClause } from './events.ts';
import type { Channel, Program, Relation, Role } from './program.ts';
import { baseRole, channelNamed, inboundChannels, isStatic, visibleIn } from './schema.ts';
import { touchesSingleFact } from './single-fact.ts';

/** Clauses of one role that keep state, and share no relation or channel with its other clauses. */
export interface Store {
  readonly role: Role;
  readonly clauses: readonly Clause[];
  readonly inputs: readonly Channel[];
  readonly outputs: readonly Channel[];
  readonly relations: readonly Relation[];
  /** The relations that `persist` keeps. A relation without lattice columns is a grow-only set. */
  readonly state: readonly Relation[];
  /** The clauses that add facts to the state. */
  readonly writes: readonly Clause[];
  /** The outputs that depend on the state. */
  readonly reads: readonly Channel[];
  /** Why the state is not simply the merge of the writes that requests cause, or null if it is. */
  readonly obstacle: string | null;
}

/** Returns the stores of all roles. */
export function storesOf(program: Program): readonly Store[] {
  return program.roles.flatMap((role) => storesOfRole(program, role));
}

/** A store is a connected component of names that contains the head of a `:+` clause. */
function storesOfRole(program: Program, role: Role): readonly Store[] {
  const visible = visibleIn(program, role);
  const changes = (name: string): boolean => !isStatic(visible.get(name)?.kind ?? 'channel');
  const namesIn = (clause: Clause) =>
    [clause.head.relation, ...namesReadBy(clause)].filter(changes);
  const users = groupByEach(role.clauses, namesIn);
  const stores: Store[] = [];
  const seen = new Set<string>();
  for (const { kind, head } of role.clauses) {
    if (kind !== 'next' || seen.has(head.relation)) continue;
    const names = reachable([head.relation], (name) => (users.get(name) ?? []).flatMap(namesIn));
    for (const name of names) seen.add(name);
    stores.push(storeWith(program, role, names));
  }
  return stores;
}

export function isStale({ flags }: Channel): boolean {
  return flags.stale === true;
}

/** Returns the stores whose reads may miss writes: they have no obstacle, and only stale reads. */
export function staleStores(program: Program): readonly Store[] {
  if (!program.channels.some(isStale)) return [];
  return storesOf(program).filter(
    ({ obstacle, reads }) => obstacle === null && reads.length > 0 && reads.every(isStale),
  );
}

function storeWith(program: Program, role: Role, names: ReadonlySet<string>): Store {
  const clauses = role.clauses.filter(({ head }) => names.has(head.relation));
  const headsOf = (some: readonly Clause[]) => new Set(some.map(({ head }) => head.relation));
  const persisted = headsOf(clauses.filter(isPersist));
  const carried = headsOf(clauses.filter(({ kind }) => kind === 'next'));
  const readersOf = (name: string) => clauses.filter((each) => namesReadBy(each).includes(name));
  const derived = reachable(carried, (name) => headsOf(readersOf(name)));
  const relations = role.relations.filter(({ name }) => names.has(name));
  const sent = headsOf(clauses.filter(({ kind }) => kind === 'send'));
  const outputs = [...sent].flatMap((name) => channelNamed(program, name) ?? []);
  const store = {
    role,
    clauses,
    inputs: inboundChannels(program, role.name).filter(({ name }) => names.has(name)),
    outputs,
    relations,
    state: relations.filter(({ name }) => persisted.has(name)),
    writes: clauses.filter((each) => persisted.has(each.head.relation) && !isPersist(each)),
    reads: outputs.filter(({ name }) => derived.has(name)),
  };
  const [obstacle = null] = [
    ...clauseObstacles(program, store, derived),
    ...declaredObstacles(program, store),
  ];
  return { ...store, obstacle: obstacle ?? tornWrite(program, store) };
}

/**
 * Facts become visible one by one. A read could therefore see a part of one request's writes, unless
 * each request writes only one fact, or each request reads only one.
 */
function tornWrite(program: Program, store: Omit<Store, 'obstacle'>): string | null {
  const { role, clauses, inputs, state, writes, reads } = store;
  const events = eventRelations(program, role);
  const views = clauses.filter((each) => each.kind === 'now' && !writes.includes(each));
  const viewsReadBy = (clause: Clause): readonly Clause[] =>
    views.filter(({ head }) => namesReadBy(clause).includes(head.relation));
  const withViews = (last: readonly Clause[]) => [...reachable(last, viewsReadBy)];
  const touchingSeveral = (used: readonly Clause[]): Channel | undefined =>
    inputs.find((input) => !touchesSingleFact(input, used, state, events));
  const writer = touchingSeveral(withViews(writes));
  if (writer === undefined) return null;
  const replies = clauses.filter(({ head }) => reads.some(({ name }) => name === head.relation));
  const reading = withViews(replies);
  const isPerRequest = (each: Clause): boolean =>
    isEventClause(each, events) && each.head.args.every(({ kind }) => kind === 'plain');
  if (reading.every(isPerRequest) && touchingSeveral(reading) === undefined) return null;
  return `one \`${writer.name}\` may write several facts, and a read could see only some of them; write them as lattice columns of one fact`;
}

/** `derived` names the relations and outputs that depend on earlier ticks. */
function* clauseObstacles(
  program: Program,
  { role, clauses, state, writes }: Omit<Store, 'obstacle'>,
  derived: ReadonlySet<string>,
): Iterable<string> {
  const events = eventRelations(program, role);
  for (const clause of clauses) {
    const { kind, head, body } = clause;
    const name = `\`${head.relation}\``;
    const read = namesReadBy(clause);
    if (kind === 'next' && !state.some((each) => each.name === head.relation))
      yield `${name} can lose facts, so it is not a lattice`;
    const hasTimer = role.timers.some((timer) => read.includes(timer.name));
    if (hasTimer || body.some((literal) => literal.kind === 'expired'))
      yield `${name} depends on a timer`;
    const isWrite = writes.includes(clause);
    const source = read.find((each) => derived.has(each));
    if (isWrite && source !== undefined)
      yield `a write to ${name} reads \`${source}\`, so writes need not commute`;
    if ((isWrite || kind === 'send') && !isEventClause(clause, events))
      yield `${name} is not ${isWrite ? 'written' : 'sent'} in the tick of a request`;
  }
}

function* declaredObstacles(
  program: Program,
  { role, relations, inputs, outputs }: Omit<Store, 'obstacle'>,
): Iterable<string> {
  if (role.parts !== null) yield `\`${role.name}\` is partitioned already`;
  for (const { name, durable } of relations) {
    if (durable) yield `\`${name}\` is durable`;
    if (role.initial.some(({ relation }) => relation === name))
      yield `\`${name}\` has initial facts`;
  }
  for (const { name, flags, from, to } of [...inputs, ...outputs]) {
    if (flags.ordered) yield `\`${name}\` is ordered`;
    if (flags.bag) yield `\`${name}\` is a bag`;
    if (baseRole(program, from) === baseRole(program, to))
      yield `\`${baseRole(program, to)}\` sends \`${name}\` to its own members`;
  }
}
