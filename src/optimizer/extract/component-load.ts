/**
 * Estimates a component's work per command from the profile of the whole program. The estimate does
 * not depend on how the rest of the program is cut.
 *
 * Figures are for one process that runs the whole component of the busiest member. `skew.ts` gives
 * the share that remains after partitioning.
 */

import { groupBy, repeatUntilStable, sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { atomsOf, isPersist } from '../../language/ir/clause.ts';
import { eventRelations } from '../../language/ir/events.ts';
import { callsIn, type Expression } from '../../language/ir/expression.ts';
import { expressionsOf } from '../../language/ir/pattern.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import {
  channelNamed,
  inboundChannels,
  isReplicated,
  roleNamed,
} from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import {
  type KeyDistribution,
  type LoadProfile,
  mapTickCounts,
  type RoleLoad,
  type TickCounts,
  type Traffic,
} from '../../language/plan/load-profile.ts';
import type { ComponentView } from '../rewrite/component-view.ts';
import { mapWork, type Work } from './cost-model.ts';
import { functionTime, type RouteTimes } from './function-time.ts';
import { observedChannel, observedKey } from './instrument.ts';

/** A program with its load profile. */
export interface Measured {
  /** The profiled program, without the observers that `instrument` adds. */
  readonly program: Program;
  readonly profile: LoadProfile;
  /** The cost of routes that a plan adds to the program. */
  readonly routeTimes?: RouteTimes;
  /** The numbers of batchers and groups that extraction may choose. */
  readonly counts?: readonly Count[];
}

/** A number that extraction may choose. */
export interface Count {
  /** The parameter that holds it. The program was profiled with the least value, `min`. */
  readonly parameter: string;
  readonly min: number;
  /** The role whose nodes it counts. Null if it counts the groups of the parameter's family. */
  readonly role: string | null;
  /** Returns the busiest copy's share of the work. It does not increase with the number. */
  readonly shareOf: (count: number) => number;
}

export interface ComponentLoad {
  /** Units of work per command. */
  readonly work: Work;
  /** Microseconds per command in functions with a declared cost. No cost model scales it. */
  readonly functionTime: number;
  readonly arrivals: readonly Arrival[];
  /** The traffic of the role's send clauses, by clause id. */
  readonly sent?: RoleLoad['sent'];
}

/** The traffic on a channel that the component reads. */
export interface Arrival {
  readonly channel: string;
  /** Messages per command. */
  readonly messages: number;
  /** The distribution of each column. */
  readonly keys: readonly KeyDistribution[];
  /** Returns the distribution of a function of the columns, if some plan uses it as a key. */
  readonly functions?: (of: Expression) => KeyDistribution | undefined;
}

const loadsByRole = memoized(
  (roles: readonly RoleLoad[]) => new Map(roles.map((load) => [load.role, load])),
);

/** Returns the work and inbound traffic of a component. A role without a profile has none. */
export function componentLoad(view: ComponentView, measured: Measured): ComponentLoad {
  const load = loadsByRole(measured.profile.roles).get(view.component.role);
  if (load === undefined) return { work: mapWork(() => 0), functionTime: 0, arrivals: [] };
  const isExternal = (role: string | undefined): boolean =>
    role !== undefined && roleNamed(measured.program, role)?.external === true;
  const arriving = readChannels(view).map((channel) =>
    receivedOn(channel, view, {
      ...measured,
      load,
      isNew: channelNamed(measured.program, channel.name) === undefined,
    }),
  );
  const isOwn = (name: string): boolean => {
    const senders = view.component.clauses.filter(({ head }) => head.relation === name);
    const isRead = arriving.some(({ channel }) => channel.name === name);
    return isRead && senders.length > 0 && senders.every(isAddressedToSelf);
  };
  const received = arriving.filter(({ channel }) => !isOwn(channel.name));
  const fromClients = received.filter(({ channel }) => isExternal(channel.from));
  const allSends = sentBy(view, load);
  const sends = allSends.filter(({ channel }) => !isOwn(channel?.name ?? ''));
  const toClients = sends.filter(({ channel }) => isExternal(channel?.to));
  const facts = view.component.clauses.filter((clause) => clause.kind !== 'send');
  const durable = durableOf(view);
  const messages = sum(received.map((each) => each.traffic.messages));
  // If the role is already partitioned, the profiled process sees only a share of the commands.
  const processes = partitionsOf(measured.program, view.component.role);
  const count = (clauses: readonly Clause[]): number =>
    sum(clauses.map((clause) => load.derived[clause.id] ?? 0));
  const inputs = sum(arriving.map((each) => each.traffic.messages));
  const sent = sum(allSends.map((each) => each.traffic.messages));
  const ticks = ticksOf(measured, load, { inputs, facts: count(facts) + sent });
  const writes = count(facts.filter((clause) => writesToDisk(durable, clause)));
  const calling = (name: string): readonly Clause[] =>
    facts.filter((clause) => expressionsOf(clause).flatMap(callsIn).includes(name));
  const convertsPacks = count([...calling('pack'), ...calling('unpack')]) > 0;
  const largestBytes = Math.max(0, ...received.map(({ traffic }) => traffic.bytes));
  const kept = keptRelations(view, load, idleEventsIn(measured.program)(load));
  const { largeRelations = [], deferredWrites = {} } = measured.profile.saturation ?? {};
  const large = kept.filter(({ name }) => largeRelations.includes(`${load.role}.${name}`));
  const filled = kept.filter(({ isOverwritten }) => !isOverwritten);
  const hashed = filled.filter(({ isRing }) => !isRing);
  const records = Math.min(ticks.records, 2 * writes);
  const recordBytes = records === 0 ? 0 : (ticks.recordBytes * records) / ticks.records;
  const heads = new Set(facts.map(({ head }) => head.relation));
  const deferred = [...heads].flatMap((name) => deferredWrites[`${load.role}.${name}`] ?? []);
  const work: Work = {
    wake: Math.min(1, messages * processes) / processes,
    receive: messages,
    send: sum(sends.map((each) => each.traffic.messages)),
    fromClient: sum(fromClients.map((each) => each.traffic.messages)),
    toClient: sum(toClients.map((each) => each.traffic.messages)),
    held: sum(sends.filter((each) => each.held).map((each) => each.traffic.messages)),
    byte: sum([...received, ...sends].map((each) => each.traffic.bytes)),
    fact: count(facts),
    aggregate: count(facts.filter(({ head }) => head.args.some((arg) => arg.kind !== 'plain'))),
    sync: Math.min(load.syncs, writes),
    stored: count(insertions(facts)),
    replaced: sum(large.filter(({ isOverwritten }) => isOverwritten).map((each) => each.facts)),
    inserted: sum(hashed.map((each) => each.facts)),
    retained: sum(hashed.filter(({ grows }) => grows).map((each) => each.facts)),
    retainedByte: largestBytes * filled.filter(({ grows, hasText }) => grows && hasText).length,
    own: inputs - messages,
    pack: count(calling('pack')),
    packedByte: convertsPacks ? sum(received.map(({ traffic }) => traffic.bytes)) : 0,
    timeout: count(timedInsertions(view.component.clauses)),
    record: records + sum(deferred.map((each) => each.records)),
    recordByte: recordBytes + sum(deferred.map((each) => each.recordBytes)),
    block: ticks.blocks,
    fullTick: ticks.fullTicks,
    clause: ticks.fullTicks * view.component.clauses.length,
    batch: ticks.batches,
    socket: ticks.sockets,
    flush: Math.min(ticks.flushes, writes),
  };
  const arrivals = arriving.map(({ channel, traffic, keys }) => {
    const functions = (of: Expression): KeyDistribution | undefined =>
      measured.profile.keys[observedKey(channel.name, of)]?.at(-1);
    return { channel: channel.name, messages: traffic.messages, keys, functions };
  });
  const time = functionTime(view, load, measured.routeTimes);
  return { work, functionTime: time, arrivals, sent: load.sent };
}

function isAddressedToSelf({ head }: Clause): boolean {
  return head.destination?.kind === 'me';
}

/**
 * Returns the counts of a component with this many inputs and derived facts per command. It has the
 * role's full ticks per input, its blocks per input or fact, and all of its writes. It also has all of its
 * sockets, because forwards and partitions add about as many as a cut takes away.
 */
function ticksOf(
  { program, profile }: Measured,
  load: RoleLoad,
  { inputs, facts }: { readonly inputs: number; readonly facts: number },
): TickCounts {
  const counts = profile.saturation?.ticks[load.role];
  const allInputs = sum(Object.values(load.received).map(({ messages }) => messages));
  const { clauses = [] } = roleNamed(program, load.role) ?? {};
  const allFacts = sum(clauses.map(({ id }) => load.derived[id] ?? load.sent[id]?.messages ?? 0));
  if (counts === undefined || allInputs === 0) return mapTickCounts(() => 0);
  // A component wakes up as often as its role does, unless its inputs are rarer than that.
  const batches = Math.min(counts.batches, inputs);
  return {
    ...counts,
    blocks: (counts.blocks * (inputs + facts)) / (allInputs + allFacts),
    fullTicks: (counts.fullTicks * inputs) / allInputs,
    batches,
    sockets: batches === 0 ? 0 : (counts.sockets * batches) / counts.batches,
  };
}

/** Returns the load of each role of the profiled program itself, except for the clients. */
export function roleLoads(measured: Measured): ReadonlyMap<string, ComponentLoad> {
  const roles = measured.program.roles.filter((role) => !role.external);
  return new Map(roles.map((role) => [role.name, wholeRoleLoad(role, measured)]));
}

/** Returns the load of a role of the profiled program that is not cut. */
export function wholeRoleLoad(role: Role, measured: Measured): ComponentLoad {
  const component = { role: role.name, relayed: [], observed: [], clauses: role.clauses };
  return componentLoad({ component, program: measured.program, role }, measured);
}

interface Received {
  readonly channel: Channel;
  readonly traffic: Traffic;
  readonly keys: readonly KeyDistribution[];
}

/**
 * Returns the traffic on an inbound channel. A forward has the traffic that its observer counted. A
 * relayed channel has the traffic that the relay receives, but its sender is the role itself, so it
 * has no client surcharge.
 */
function receivedOn(
  channel: Channel,
  view: ComponentView,
  { profile, load, isNew }: Pick<Measured, 'profile'> & { load: RoleLoad; isNew: boolean },
): Received {
  const none = { messages: 0, bytes: 0 };
  if (isNew) {
    const keys = profile.keys[observedChannel(channel.name)] ?? [];
    return { channel, traffic: load.sent[channel.name] ?? none, keys };
  }
  const keys = profile.keys[channel.name] ?? [];
  const relayed = view.component.relayed.includes(channel.name);
  const from = relayed ? view.component.role : channel.from;
  return { channel: { ...channel, from }, traffic: load.received[channel.name] ?? none, keys };
}

function readChannels(view: ComponentView): readonly Channel[] {
  const read = new Set(view.component.clauses.flatMap(atomsOf).map((atom) => atom.relation));
  return inboundChannels(view.program, view.component.role).filter((channel) =>
    read.has(channel.name),
  );
}

interface SendTraffic {
  readonly channel: Channel | undefined;
  readonly traffic: Traffic;
  readonly held: boolean;
}

function sentBy(view: ComponentView, load: RoleLoad): readonly SendTraffic[] {
  const waiting = flushDependentRelations(view.component.clauses);
  return view.component.clauses
    .filter((clause) => clause.kind === 'send')
    .map((clause) => ({
      channel: channelNamed(view.program, clause.head.relation),
      traffic: load.sent[clause.id] ?? { messages: 0, bytes: 0 },
      held: dependsOnFlush(clause, waiting),
    }));
}

/**
 * Returns the relations that are derived, directly or not, from a completed flush, as in
 * `answers :- owed(n), stable promised(n)`.
 */
function flushDependentRelations(clauses: readonly Clause[]): ReadonlySet<string> {
  const waiting = new Set<string>();
  repeatUntilStable(waiting, () => {
    for (const clause of clauses) {
      if (clause.kind === 'now' && dependsOnFlush(clause, waiting))
        waiting.add(clause.head.relation);
    }
  });
  return waiting;
}

function dependsOnFlush(clause: Clause, waiting: ReadonlySet<string>): boolean {
  return clause.body.some(
    (literal) =>
      literal.kind === 'stable' || (literal.kind === 'atom' && waiting.has(literal.atom.relation)),
  );
}

function durableOf({ role }: ComponentView): ReadonlySet<string> {
  return new Set(role.relations.flatMap(({ durable, name }) => (durable ? [name] : [])));
}

/** Returns true if the clause keeps facts unchanged for the next tick. A counter's increment does not. */
function carries(clause: Clause): boolean {
  return clause.body.some((literal) => isPersist({ ...clause, body: [literal] }));
}

/** Returns the clauses that add facts to a relation which is kept. */
function insertions(clauses: readonly Clause[]): readonly Clause[] {
  const kept = new Set(clauses.filter(carries).map(({ head }) => head.relation));
  return clauses.filter((clause) => kept.has(clause.head.relation) && !carries(clause));
}

/** Returns the clauses that add facts to a relation whose facts have a timeout. */
function timedInsertions(clauses: readonly Clause[]): readonly Clause[] {
  const literals = clauses.flatMap(({ body }) => body.filter((each) => each.kind === 'expired'));
  const timed = new Set(literals.map(({ atom }) => atom.relation));
  return insertions(clauses).filter(({ head }) => timed.has(head.relation));
}

interface KeptRelation {
  readonly name: string;
  /** True if inputs overwrite its facts, so that it grows only until it has seen every key. */
  readonly isOverwritten: boolean;
  /** Inserted facts per command. */
  readonly facts: number;
  /** True if the profiling run deleted nothing. */
  readonly grows: boolean;
  /** True if a column can hold a large value. */
  readonly hasText: boolean;
  /** The engine keeps a log in a ring buffer if it is in memory, is filled by `:+`, and is truncated. */
  readonly isRing: boolean;
}

/**
 * Returns the derived events that never occurred in the profile, such as the steps of a move. A program
 * with a log has none, because its checkpoints do occur, although a profile ends before the first.
 */
function idleEvents(program: Program, load: RoleLoad): ReadonlySet<string> {
  const role = roleNamed(program, load.role);
  if (role === undefined || isReplicated(program.written ?? program)) return new Set();
  const events = eventRelations(program, role);
  const local = role.clauses.filter(({ kind }) => kind === 'now');
  const idle = [...groupBy(local, ({ head }) => head.relation)].filter(
    ([name, clauses]) => events.has(name) && clauses.every(({ id }) => !load.derived[id]),
  );
  return new Set(idle.map(([name]) => name));
}

const idleEventsIn = memoized((program: Program) =>
  memoized((load: RoleLoad) => idleEvents(program, load)),
);

/** Returns the relations in which commands leave facts for later ticks. An `idle` event ends none. */
function keptRelations(
  view: ComponentView,
  load: RoleLoad,
  idle: ReadonlySet<string>,
): readonly KeptRelation[] {
  const { clauses } = view.component;
  const events = eventRelations(view.program, view.role);
  const durable = durableOf(view);
  const byRelation = groupBy(insertions(clauses), ({ head }) => head.relation);
  return [...byRelation].flatMap(([relation, inserting]) => {
    const guards = clauses
      .filter((clause) => clause.head.relation === relation && carries(clause))
      .flatMap(({ body }) => body.filter((literal) => literal.kind === 'negated'))
      .filter(({ atom }) => !idle.has(atom.relation));
    const isOverwritten = guards.some(({ atom }) => events.has(atom.relation));
    const facts = sum(inserting.map(({ id }) => load.derived[id] ?? 0));
    if (facts === 0) return [];
    const grows = (load.grown?.[relation] ?? 0) >= 0.99 * facts;
    const { columns = [] } = view.role.relations.find(({ name }) => name === relation) ?? {};
    const hasText = columns.some(({ type }) => !['int', 'bool', 'id'].includes(type.kind));
    const isAppended = !durable.has(relation) && inserting.every(({ kind }) => kind === 'next');
    const isRing = isAppended && guards.length > 0;
    return [{ name: relation, isOverwritten, facts, grows, hasText, isRing }];
  });
}

/** A clause that only persists a durable fact writes nothing. */
function writesToDisk(durable: ReadonlySet<string>, clause: Clause): boolean {
  return durable.has(clause.head.relation) && !carries(clause);
}
