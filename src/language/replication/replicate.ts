/**
 * Replicates a role over a log, with the template `std/replica.ir`.
 *
 * The role's clauses stay as they are, and run at each member of the log's host role. Its inbound
 * channels end at the log's entry role instead, which proposes each message as a command. The
 * replica turns the commands back into facts that the role reads in place of the channels.
 */

import { defined } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import { isOperator } from '../ir/buckets.ts';
import { binary, call, holds, is, lacks, now, send, unreliable } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import type { ServiceDesign } from '../ir/design.ts';
import { mapClauses } from '../ir/edit.ts';
import { eventRelations } from '../ir/events.ts';
import { int, variable, WILDCARD } from '../ir/expression.ts';
import { variablesOfClause } from '../ir/names.ts';
import { keyColumn } from '../ir/partition-key.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { faultChannelName, rejectionNames } from '../ir/rejection.ts';
import { inboundChannels, outboundChannels, roleNamed } from '../ir/schema.ts';
import { hasLattice, STRING } from '../ir/type.ts';
import { addAudit, addChain } from './audit.ts';
import { addBatchedLog } from './batch.ts';
import { trackChanges } from './changes.ts';
import { type CommandLayout, commandLayout } from './command.ts';
import type { Expansion, Module } from './expansion.ts';
import type { Notes } from './layers.ts';
import type { Sessions } from './once.ts';
import { addDirectLog, type CommandLog, type Log } from './ports.ts';
import { copyName, namesOf, type Row } from './rows.ts';
import { rowOf } from './state.ts';

/** The retry interval of clients whose workload names none. A log may lose what is proposed. */
const defaultRetryMs = 500;

export interface ReplicaOptions {
  readonly log: Log;
  readonly template: Module;
  /** `std/audit.ir`, or null if the role is deterministic by construction. */
  readonly audit: Module | null;
  /** The role's design and `std/batched.ir`, or null if each slot has one command. */
  readonly batching: { readonly design: ServiceDesign; readonly template: Module } | null;
  readonly hasGroups: boolean;
  /** True if the role can need several ticks for one command. */
  readonly isPaced: boolean;
  /** True if the program has several groups, whose names must then tell them apart. */
  readonly isQualified: boolean;
  readonly sessions: Sessions | null;
  /** The relation that hides a command from the role (limits.ts), or null if it needs none. */
  readonly rejects: string | null;
  readonly index: BucketIndex | null;
}

/** The rows that are saved by bucket, and the relations through which a move reads them. */
export interface BucketIndex {
  readonly rows: readonly Row[];
  readonly ports: Readonly<Record<string, string>>;
}

export interface Replica {
  /** The roles and relations that `std/inspection.ir` reads, by its names. */
  readonly ports: Readonly<Record<string, string>>;
}

/** Replicates a role that has no timers or delays, and whose durable relations are its state. */
export function addReplica(expansion: Expansion, role: string, options: ReplicaOptions): Replica {
  const { log, template, audit, batching, isQualified, sessions, rejects, index } = options;
  // The host can tell which command has faulted only if each one starts in a tick with input.
  const host = defined(roleNamed(log.program, log.host), 'a log has a host');
  const deliversEvents = batching !== null || eventRelations(log.program, host).has('deliver');
  const isPaced = options.isPaced || (rejects !== null && !deliversEvents);
  const hostNames = new Map(rejects === null ? [] : Object.entries(rejectionNames));
  const hint = (name: string): string => hostNames.get(name) ?? name;
  const inputs = inboundChannels(expansion.program, role);
  const layout = commandLayout(inputs);
  const chain = expansion.trusted('audit', () => addChain(expansion, role));
  const state = expansion
    .role(role)
    .relations.filter(({ durable }) => durable)
    .map(rowOf)
    .map((row) => (sessions?.stored.includes(row.name) ? { ...row, key: [0] } : row));
  const outputs = namesOf(outboundChannels(expansion.program, role));
  const events = new Set(eventRelations(expansion.program, expansion.role(role)));
  const restore = expansion.addRelation(role, hint('restore'), []);
  const commands = inputs.map((channel) => {
    const relation = expansion.addStandIn(role, 'run', channel.name, channel.columns);
    expansion.readInstead(role, channel.name, relation);
    events.add(relation);
    // The fast path ends at the relation of an order, so that must remain.
    if (!isOperator(channel.from)) expansion.aliases.add(relation);
    return { channel, relation };
  });
  const command = variable('x');
  const encodings = commands.map(({ channel, relation }, tag) => ({
    channel: channel.name,
    relation,
    command: layout.pack(tag, [...channel.columns.keys()].map(keyColumn)),
    ...layout.unpack(tag, command),
  }));
  expansion.layers.push({ kind: 'commands', encodings });

  const ordering = { log, layout, inputs, isQualified, hasGroups: options.hasGroups };
  const names = { commands: commands.map(({ relation }) => relation), state: namesOf(state) };
  const group =
    batching === null
      ? addDirectLog(expansion, role, ordering)
      : addBatchedLog(expansion, role, { ...ordering, ...batching, ...names, hint });
  const rows = [...state, ...group.state].map((row) => ({
    ...row,
    bucket: index?.rows.find(({ name }) => name === row.name)?.bucket ?? int(-1),
  }));
  const unreplicated = expansion.role(role);
  keepInMemory(expansion, role, new Set(namesOf(rows)), restore);
  const replica = expansion.instantiate(template, {
    existing: {
      replica: role,
      restore,
      ...group.hostPorts,
      ...index?.ports,
      ...(sessions !== null && { silent: sessions.silent }),
      ...(rejects !== null && { rejects }),
      ...Object.fromEntries(rows.map((row) => [copyName('live', row), row.name])),
    },
    hint,
    types: { Command: layout.type },
    constants: {
      groupSize: expansion.role(role).size ?? int(1),
      isPaced: int(isPaced ? 1 : 0),
      isBatched: int(batching === null ? 0 : 1),
    },
    rows: { Row: rows },
  });
  expansion.aliases.add(replica('deliver'));
  noteCarriers(expansion, layout);
  // A session and its stored replies change together, so a command notes its client only once.
  const portOf = (port: string, row: Row): string => replica(copyName(port, row));
  const untracked = expansion.role(role);
  const owners = new Map<string, string>();
  let trackedSessions: Row | undefined;
  for (const row of rows) {
    const owner = sessions?.stored.includes(row.name) ? (trackedSessions ?? row) : row;
    const changed = portOf('changed', owner);
    if (!trackChanges(expansion, unreplicated, { row, events, changed })) continue;
    owners.set(row.name, owner.name);
    if (row.name === sessions?.table) trackedSessions = row;
    if (owner !== row) expansion.readInstead(role, portOf('saving', row), portOf('saving', owner));
  }
  const noted = [...owners.values()].map((name) => replica(copyName('changed', { name })));
  recordNotes(expansion, untracked, owners, noted);

  for (const { channel, relation, test, columns } of encodings) {
    const executes = holds(replica('execute'), [command, WILDCARD]);
    expansion.addClauses(role, [now(relation, columns, [executes, is(test)])], channel);
  }
  const fenced =
    audit &&
    chain &&
    expansion.trusted('audit', () => addAudit(expansion, role, audit, { replica, chain, outputs }));
  expansion.layers.push({ kind: 'redirect', role });
  expansion.program = redirected(expansion.program, inputs, group);
  // Messages with a lattice column would merge into one command if they shared a tick.
  if (inputs.some(({ columns }) => hasLattice(columns))) {
    expansion.change(group.front, () => ({ sequential: true }));
  }
  expansion.trusted('fault reports', () => reportFaults(expansion, role));
  const own = { execute: replica('execute'), next: replica('next'), filled: replica('filled') };
  expansion.replicas.push({
    role,
    next: own.next,
    serving: replica('serving'),
    restore: replica('restore'),
  });
  const { front, groups } = group;
  if (groups !== null) {
    expansion.families.push({ role, roles: [front, ...group.log.roles], front, groups });
  }
  const ofLog = { entry: group.log.entry, leader: group.log.name('leader') };
  return { ports: { ...own, ...ofLog, ...(fenced && { fenced }) } };
}

/** Records what the role has gained for the relations `changed` since it was `untracked`. */
function recordNotes(
  expansion: Expansion,
  untracked: Role,
  owners: Notes['owners'],
  changed: readonly string[],
): void {
  const role = expansion.role(untracked.name);
  const old = new Set(untracked.clauses);
  const clauses = role.clauses.filter(
    (each) => changed.includes(each.head.relation) && !old.has(each),
  );
  const initial = role.initial.slice(untracked.initial.length);
  expansion.layers.push({ kind: 'notes', owners, clauses, initial });
}

/** Records the channels and relations that hold commands, so that reports print them as messages. */
function noteCarriers(expansion: Expansion, layout: CommandLayout): void {
  const { channels, roles } = expansion.program;
  for (const { name, columns } of [...channels, ...roles.flatMap(({ relations }) => relations)]) {
    if (!columns.some(({ type }) => type === layout.type)) continue;
    const shown = columns.map((each) =>
      each.type === layout.type ? { ...each, type: layout.shown } : each,
    );
    expansion.carriers.push({ name, columns: shown });
  }
}

/** Makes each replica tell its host why it has rejected a command, or is fenced. */
function reportFaults(expansion: Expansion, role: string): void {
  const tests = expansion.faultTests.filter((each) => each.role === role);
  if (tests.length === 0) return;
  const name = expansion.claim(faultChannelName);
  // No clause reads the channel, so it would otherwise be simplified away.
  expansion.added.delete(name);
  const channel = unreliable(name, [{ name: 'cause', type: STRING }], { from: role, to: role });
  expansion.program = { ...expansion.program, channels: [...expansion.program.channels, channel] };
  for (const { relation, cause, origin } of tests) {
    const report = send(
      name,
      { kind: 'me' },
      [{ kind: 'string', value: cause }],
      [holds(relation, [])],
    );
    expansion.addClauses(role, [report], origin);
  }
}

/** Makes the state volatile, and lets the replica replace it in a tick in which `restore` holds. */
function keepInMemory(
  expansion: Expansion,
  role: string,
  state: ReadonlySet<string>,
  restore: string,
): void {
  const guarded = (clause: Clause): Clause => {
    if (clause.kind !== 'next' || !state.has(clause.head.relation)) return clause;
    return { ...clause, body: [...clause.body, lacks(restore, [])], written: 'clause' };
  };
  expansion.change(role, ({ relations, clauses }) => ({
    relations: relations.map((each) => (state.has(each.name) ? { ...each, durable: false } : each)),
    clauses: clauses.map(guarded),
  }));
}

/** Makes the channels end at the front role. A role sends to several members, and a client to one. */
function redirected(program: Program, inputs: readonly Channel[], log: CommandLog): Program {
  const { front, frontMin } = log;
  const names = new Set(namesOf(inputs));
  const toSeveral = (clause: Clause): Clause => {
    if (clause.kind !== 'send' || !names.has(clause.head.relation)) return clause;
    const member = variable(claimName('member', new Set(variablesOfClause(clause))));
    const isAmongFirst =
      frontMin === null ? [] : [is(binary(call('ordinal', member), '<', int(frontMin)))];
    const body = [...clause.body, holds(front, [member]), ...isAmongFirst];
    return { ...clause, head: { ...clause.head, destination: member }, body };
  };
  const { workload } = program;
  const target = frontMin === null ? { to: front } : ({ to: front, toAny: true } as const);
  const commands = workload?.commands.map((each) =>
    names.has(each.send.relation) ? { ...each, ...target } : each,
  );
  return {
    ...mapClauses(program, toSeveral),
    channels: program.channels.map((each) =>
      names.has(each.name) ? { ...each, to: front } : each,
    ),
    workload: workload && {
      ...workload,
      commands: commands ?? [],
      retryMs: workload.retryMs ?? defaultRetryMs,
    },
  };
}
