/**
 * Lets a role without a log move between groups.
 *
 * It obeys the same orders as a group, and its disk stands for the log. Without keys, each node is a
 * bucket of its own.
 */

import { at, defined } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { claimName, unusedName } from '../../base/unused-name.ts';
import { isOperator, isStrict, signedChannelName } from '../ir/buckets.ts';
import { binary, holds, lacks, next, now, send, variables } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import type { ServiceDesign } from '../ir/design.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { int, variable, variablesOf, WILDCARD } from '../ir/expression.ts';
import { printExpression } from '../ir/print/expression.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import {
  channelNamed,
  inboundChannels,
  innerChannels,
  isExternal,
  onceChannels,
  outboundChannels,
  roleNamed,
} from '../ir/schema.ts';
import { senderOf } from '../ir/sender.ts';
import { familyOf, groupKeyOf, membersOf, nodesOf } from '../ir/size.ts';
import { type Column, INT } from '../ir/type.ts';
import { lowerDefaults } from './aggregates.ts';
import { type BucketOptions, Buckets } from './buckets.ts';
import type { Expansion, Module } from './expansion.ts';
import { divertSends } from './messages.ts';
import { loopingChannels } from './outbox.ts';
import { addGroupCount } from './ports.ts';
import type { BucketIndex, Replica } from './replicate.ts';
import { addressedColumns, copyName, namesOf } from './rows.ts';
import { isCarried } from './state.ts';
import { delaysAsInputs, pauseDelays, timersAsDelays } from './timers.ts';

function rolesWithoutLog({ roles }: Program): readonly Role[] {
  return roles.filter(({ external, log }) => !external && log === undefined);
}

function hasState(program: Program, { name, clauses, log }: Role): boolean {
  const carries = clauses.some(({ kind }) => kind === 'next');
  return log !== undefined || carries || onceChannels(program, name).length > 0;
}

/**
 * Returns the roles without a log that get buckets: those with state, or else the sequential ones. A
 * loop of strict messages adds its senders if none of them has state, because it needs an outbox.
 */
export function holdersWithoutLog(program: Program): readonly Role[] {
  const needsHolder = !program.roles.some((role) => hasState(program, role));
  const loops = loopsOf(program, (sender) => hasState(program, sender));
  return rolesWithoutLog(program).filter(
    (role) =>
      (needsHolder ? role.sequential : hasState(program, role)) ||
      role.clauses.some(({ head }) => loops.includes(head.relation)),
  );
}

/** Returns the strict channels that may stay busy in a closed group, although `isHeld` roles send nothing. */
function loopsOf(program: Program, isHeld: (sender: Role) => boolean): readonly string[] {
  const closing = namesOf(program.roles.filter((role) => hasState(program, role)));
  return loopingChannels(program, (sender, channel) =>
    isStrict(channel) ? isHeld(sender) : closing.includes(channel.to),
  );
}

/** Returns the other roles that must close, so that no strict message sets out while its receiver moves. */
export function gatesOf(program: Program): readonly Role[] {
  const roles = rolesWithoutLog(program);
  const holders = namesOf(holdersWithoutLog(program));
  const strictSenders = (name: string): readonly string[] =>
    namesOf(
      roles.filter((role) =>
        outboundChannels(program, role.name).some((each) => each.to === name && isStrict(each)),
      ),
    );
  const upstream = reachable(holders, strictSenders);
  return roles.filter(
    (role) => upstream.has(role.name) && !holders.includes(role.name) && !isRelay(program, role),
  );
}

/** Checks that a role has one member, and neither `parts` nor `groups`. */
export function isOneNode(program: Program, role: string): boolean {
  return membersOf(program, role) === 1 && !isPartitioned(program, role);
}

/** Checks whether a role sends only in reaction to the strict messages of other nodes. */
function isRelay(program: Program, role: Role): boolean {
  const events = eventRelations(program, role);
  const reacts = (clause: Clause): boolean =>
    (clause.kind !== 'send' || isEventClause(clause, events)) &&
    clause.body.every(({ kind }) => kind !== 'expired');
  const inputs = inboundChannels(program, role.name);
  return (
    role.timers.length === 0 &&
    role.clauses.every(reacts) &&
    inputs.every((each) => isStrict(each) && !isExternal(program, each.from))
  );
}

/** Returns why a design needs a log that the role lacks, or null if it does not. */
export function whyNotWithoutLog(
  written: Program,
  role: Role,
  { isBatched, keys }: ServiceDesign,
  hasBuckets: boolean,
): string | null {
  if (isBatched) return `\`${role.name}\` has no log that could order batches`;
  if (keys === null) return null;
  if (!isOneNode(written, role.name)) return `\`${role.name}\` has several members or partitions`;
  if (!hasBuckets) return null;
  const inner = innerChannels(written).find(isStrict);
  if (inner !== undefined)
    return `\`${inner.name}\` has flags, so \`${role.name}\` moves as a whole`;
  // The written role loses all its volatile facts at once, and groups crash one at a time.
  const volatile = role.relations.find(({ name, durable }) => !durable && isCarried(role, name));
  return volatile === undefined
    ? null
    : `\`${volatile.name}\` is not durable, so a crash of one group would erase only a part of it`;
}

export interface MemberOptions extends BucketOptions {
  /** The program as it was written. */
  readonly program: Program;
  readonly hasGroups: boolean;
}

/** `delays` is `std/delays.ir`. */
export function addMemberBuckets(
  expansion: Expansion,
  options: MemberOptions,
  delays: Module,
): void {
  const { name } = options.written;
  const isByMember = options.keys === null;
  lowerDefaults(expansion, name);
  signRequests(expansion, name);
  const own = namesOf(expansion.role(name).relations);
  timersAsDelays(expansion, name);
  // With keys, an expiry is a message, which stops at the gate unless the node owns its bucket.
  const isServing = isByMember ? pauseDelays(expansion, name) : undefined;
  if (!isByMember) delaysAsInputs(expansion, name, delays);
  // A restart starts all delays again, as it does for the written role.
  expansion.change(name, ({ relations }) => ({
    sequential: true,
    relations: relations.map((each) =>
      own.includes(each.name) ? each : { ...each, durable: false },
    ),
  }));
  const loops = options.isGate ? [] : loopsOf(options.program, () => false);
  const buckets = new Buckets(expansion, { ...options, isByMember, loops });
  if (isServing !== undefined) expansion.addClauses(name, [now(isServing, [], buckets.isServing)]);
  for (const channel of buckets.acknowledgements) sendAfterFlush(expansion, name, channel);
  const counter = options.keys && countCommands(expansion, name, buckets.routed);
  const all = buckets.inspect({ ports: { entry: name, ...counter } });
  if (options.hasGroups) {
    const groups = addGroupCount(expansion, name);
    expansion.families.push({ role: name, roles: [name], front: name, groups });
  }
  if (buckets.index !== null) {
    addIndex(expansion, name, buckets.index);
    expansion.movable.push({ ...all, member: 0 });
    return;
  }
  const routes = isPartitioned(expansion.program, name) && routeOperator(expansion, name);
  const nodes = nodesOf(options.program, name);
  const perMember = nodes / membersOf(options.program, name);
  const last = all.lo + nodes - 1;
  for (let lo = all.lo; lo <= last; lo++) {
    const hi = lo === last ? all.hi : lo + 1;
    const tables = all.tables.map((each) => ({ ...each, bucket: each.bucket && int(lo) }));
    const inputs = Object.fromEntries(Object.keys(all.inputs).map((input) => [input, int(lo)]));
    const [member, index] = [Math.floor((lo - all.lo) / perMember), (lo - all.lo) % perMember];
    const node = { ...all, member, ...(routes && { partition: { index, routes } }) };
    expansion.movable.push(
      options.isGate
        ? { ...node, lo: 0, hi: 0, tables: [], inputs: {} }
        : { ...node, lo, hi, tables, inputs },
    );
  }
}

function isPartitioned(program: Program, role: string): boolean {
  return roleNamed(program, role)?.parts !== null || familyOf(program, role) !== null;
}

/** Lets the id of an operator's request select a node. Returns the keys of the role's other channels. */
function routeOperator(expansion: Expansion, role: string): Record<string, string> {
  const { program } = expansion;
  const inbound = inboundChannels(program, role);
  const [id, { parts }] = [variable('id'), expansion.role(role)];
  const keys = {
    route: parts === null ? [] : [id],
    ...(familyOf(program, role) !== null && { group: binary(id, '/', parts ?? int(1)) }),
  };
  const channels = program.channels.map((each) =>
    inbound.includes(each) && isOperator(each.from) ? { ...each, ...keys } : each,
  );
  expansion.program = { ...program, channels };
  const textOf = (channel: Channel): string =>
    [groupKeyOf(program, channel) ?? [], channel.route].flat().map(printExpression).join(', ');
  const written = inbound.filter(({ name }) => !expansion.added.has(name));
  return Object.fromEntries(written.map((each) => [each.name, textOf(each)]));
}

/** A move must hand a request back if it may not be lost. One without a sender gets a twin that names it. */
function signRequests(expansion: Expansion, role: string): void {
  for (const channel of inboundChannels(expansion.program, role)) {
    const { program } = expansion;
    const { name, from, columns, flags } = channel;
    if (!isExternal(program, from) || flags.lossy || senderOf(program, channel) !== null) continue;
    const either = expansion.addStandIn(role, 'any', name, columns);
    expansion.readInstead(role, name, either);
    const sender: Column = {
      name: unusedName('sender', new Set(namesOf(columns))),
      type: { kind: 'id', role: from },
    };
    const signed = {
      ...channel,
      name: expansion.claim(signedChannelName(name)),
      columns: [...columns, sender],
      dependencies: [],
    };
    expansion.standIns.set(signed.name, name);
    expansion.program = { ...expansion.program, channels: [...program.channels, signed] };
    const args = variables(namesOf(columns));
    const clauses = [
      now(either, args, [holds(name, args)]),
      now(either, args, [holds(signed.name, [...args, WILDCARD])]),
    ];
    expansion.addClauses(role, clauses, name);
  }
}

/** Numbers the commands as a log would, so that the status has the load of each bucket. */
function countCommands(expansion: Expansion, role: string, routed: string): Replica['ports'] {
  const [x, s] = [
    { name: 'x', type: INT },
    { name: 's', type: INT },
  ];
  const position = expansion.addRelation(role, 'position', [s]);
  const execute = expansion.addRelation(role, 'execute', [x, s]);
  expansion.change(role, ({ initial }) => ({
    initial: [...initial, { relation: position, args: [int(0)] }],
  }));
  const n = variable('s');
  const [isAt, executes] = [holds(position, [n]), holds(routed, [WILDCARD])];
  const clauses = [
    now(execute, [int(0), n], [executes, isAt]),
    next(position, [binary(n, '+', int(1))], [executes, isAt]),
    next(position, [n], [isAt, lacks(routed, [WILDCARD])]),
  ];
  expansion.addClauses(role, clauses, role);
  return { next: position, execute };
}

/** A replica finds the facts of a bucket in its checkpoint. Without one, a view has the keys by bucket. */
function addIndex(expansion: Expansion, role: string, { rows, ports }: BucketIndex): void {
  const port = (name: string): string => defined(ports[name], 'the transfer has the port');
  for (const row of rows) {
    const bucket = defined(row.bucket, 'an indexed row has a bucket');
    const key = row.columns.filter(({ name }) => variablesOf(bucket).includes(name));
    const name = claimName('b', new Set(namesOf(row.columns)));
    const index = expansion.addRelation(role, `located_${row.name}`, [{ name, type: INT }, ...key]);
    const [b, args] = [variable(name), variables(namesOf(row.columns))];
    const live = holds(row.name, args);
    const isScanned = [holds(port('scans'), [b]), holds(index, [b, ...variables(namesOf(key))])];
    const clauses = [
      now(index, [bucket, ...variables(namesOf(key))], [live]),
      now(port(copyName('scanned', row)), args, [...isScanned, live]),
    ];
    expansion.addClauses(role, clauses, role);
  }
}

/** A message waits only for the flushes of earlier ticks, so it leaves one tick later. */
function sendAfterFlush(expansion: Expansion, role: string, name: string): void {
  const channel = defined(channelNamed(expansion.program, name), 'the template declares it');
  const columns = addressedColumns(channel, channel.to);
  const flushing = expansion.addRelation(role, `flushing_${name}`, columns);
  divertSends(expansion, role, name, flushing);
  const delayed = (clause: Clause): Clause =>
    clause.head.relation === flushing ? { ...clause, kind: 'next' } : clause;
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(delayed) }));
  const args = variables(namesOf(columns));
  expansion.addClauses(role, [send(name, at(args, 0), args.slice(1), [holds(flushing, args)])]);
}
