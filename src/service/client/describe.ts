import { clientFacingNodes, type Topology, wireTopology } from '../../engine/exec/topology.ts';
import { isOperator, type MovableRole, signedChannelName } from '../../language/ir/buckets.ts';
import type { Atom } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import {
  type Expression,
  int,
  leavesOf,
  subexpressions,
  variablesOf,
} from '../../language/ir/expression.ts';
import type { Channel, HistoryOperation, Program } from '../../language/ir/program.ts';
import {
  admittedRoles,
  baseRole,
  channelNamed,
  roleNamed,
  selectorsOf,
} from '../../language/ir/schema.ts';
import { senderPath } from '../../language/ir/sender.ts';
import { type SessionChannels, sessionOf, sessionRetryMs } from '../../language/ir/sessions.ts';
import { type Column, latticeType, type SourceTypes, type Type } from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import { CHANNEL_0 } from '../wire/handshake.ts';
import { planHash } from '../wire/plan-hash.ts';
import { columnsReachedBy } from './column-flow.ts';
import {
  type Completion,
  type Condition,
  type Field,
  includesPath,
  type Path,
  type RequestChannel,
  repeatsId,
  SERVICE_SCHEMA,
  type Service,
  type ServiceChannel,
  type Session,
  type ValueType,
} from './service.ts';

/**
 * With the `source` types of the original program, records have field
 * names and variants have names. Without them, they are tuples and integers. `movable` are the
 * roles of a managed group, whose buckets clients must compute. Only it serves the operator.
 */
export function describeService(
  program: Program,
  source?: SourceTypes,
  movable: readonly MovableRole[] = [],
): Service {
  const buckets = new Map(movable.flatMap(({ inputs }) => Object.entries(inputs)));
  const answers = new Map(movable.flatMap((role) => Object.entries(role.answers ?? {})));
  const topology = wireTopology(program, {});
  const isExternal = (role: string): boolean => roleNamed(program, role)?.external === true;
  const served = admittedRoles(program, movable.length > 0);
  const isServed = (role: string): boolean => served.some(({ name }) => name === role);
  const channelOf = (channel: Channel, role: string): ServiceChannel => ({
    name: channel.name,
    tag: CHANNEL_0 + program.channels.indexOf(channel),
    role,
    columns: fieldsOf(source?.channels.get(channel.name) ?? channel.columns, topology, source),
  });
  const outputs = program.channels.filter(({ from, to }) => isServed(to) && !isExternal(from));
  const inputs = program.channels.filter(({ from, to }) => isServed(from) && !isExternal(to));
  const sessions = inputs.flatMap((channel) => {
    const session = sessionOf(program, channel);
    return session?.open === channel ? [session] : [];
  });
  const describe = (channel: Channel, completing: readonly Channel[]): RequestChannel => {
    const candidates = completing.map((reply) => channelOf(reply, reply.to));
    return requestOf(topology, channel, channelOf(channel, channel.from), candidates);
  };
  const ofSessions = sessions.flatMap(({ open, opened, error, ack }) => [open, opened, error, ack]);
  const signedOf = ({ name }: Channel) => channelNamed(program, signedChannelName(name));
  const generated = [...ofSessions, ...inputs.map(signedOf)];
  const isOwn = (channel: Channel): boolean => !generated.includes(channel);
  const retryMs = program.workload?.retryMs ?? sessionRetryMs;
  const requests = inputs.filter(isOwn).map((channel): RequestChannel => {
    const method = source?.methods.get(channel.name);
    const receipt = answers.get(channel.name)?.taken;
    const described = describe(channel, outputs.filter(isOwn));
    const signed = signedOf(channel);
    const request = {
      ...described,
      ...(method && { method }),
      ...(receipt && { receipt }),
      ...(signed && { signed: channelOf(signed, signed.from) }),
    };
    const session = sessions.findIndex(({ error }) => mayReject(program, request, error));
    const isAtMostOnce = !channel.flags.duplicating;
    if (session === -1) return { ...request, ...(isAtMostOnce && { isAtMostOnce }) };
    const keyColumns = variablesOf(buckets.get(channel.name) ?? channel.group ?? int(0));
    const isGroupedByClient = keyColumns.includes(channel.columns[0]?.name ?? '');
    return { ...request, retryMs, session, ...(isGroupedByClient && { isGroupedByClient }) };
  });
  const describeSession = ({ open, opened, error, ack }: SessionChannels): Session => ({
    open: { ...describe(open, [opened]), retryMs },
    ...(ack && { ack: describe(ack, []) }),
    opened: opened.name,
    error: error.name,
  });
  const ofTables = movable.flatMap(({ tables }) => tables.flatMap(({ bucket }) => bucket ?? []));
  const keys = [...inputs.flatMap(selectorsOf), ...buckets.values(), ...ofTables];
  return {
    schema: SERVICE_SCHEMA,
    name: program.name.replace(/\.plan$/, ''),
    plan: planHash(program),
    nodes: clientFacingNodes(topology, served).map(({ name, role, member, group }) => ({
      name,
      role,
      member,
      ...(group > 0 && { group }),
    })),
    requests,
    replies: outputs.map((channel) => channelOf(channel, channel.to)),
    ...(sessions.length > 0 && { sessions: sessions.map(describeSession) }),
    ...(keys.every(({ kind }) => kind === 'variable')
      ? {}
      : { declarations: declarationsFor(program, keys) }),
  };
}

/** Returns the columns into which the client ids, and the ids, of all requests with both can flow. */
export function columnsWithIds(
  program: Program,
): Readonly<Record<'client' | 'id', ReadonlySet<string>>> {
  // A topology would list every process, and `check` takes programs of any size.
  const sizes = { program, members: () => 0 };
  const requests = program.channels.flatMap((channel) => {
    if (!roleNamed(program, channel.from)?.external) return [];
    const client = senderPath(program, channel);
    const id = requestIdOf(program, channel, fieldsOf(channel.columns, sizes));
    return client && id ? { name: channel.name, client, id } : [];
  });
  const reachedBy = (place: 'client' | 'id'): ReadonlySet<string> =>
    columnsReachedBy(
      program,
      requests.map((each) => `${each.name} ${each[place][0]}`),
    );
  return { client: reachedBy('client'), id: reachedBy('id') };
}

/**
 * Whether a session guards the request, which then is `once`. The role of the session may have
 * other requests too, and their ids never reach its `error` channel.
 */
function mayReject(program: Program, { name, id }: RequestChannel, error: Channel): boolean {
  if (program.written && !channelNamed(program.written, name)?.flags.once) return false;
  return id !== null && columnsReachedBy(program, [`${name} ${id[0]}`]).has(`${error.name} 0`);
}

/** A log packs all requests into one column, so the written program tells their ids apart better. */
function flowsOf(program: Program, request: string): Program {
  return program.written && channelNamed(program.written, request) ? program.written : program;
}

function fieldsOf(
  columns: readonly Column[],
  topology: Pick<Topology, 'program' | 'members'>,
  source?: SourceTypes,
): Field[] {
  const typeOf = (type: Type): ValueType => {
    switch (type.kind) {
      case 'id':
        return { ...type, count: topology.members(type.role) };
      case 'opaque': {
        const { name } = type;
        const fields = source?.records.get(name);
        const variants = source?.enums.get(name);
        if (fields !== undefined) {
          return { kind: 'record', name, fields: fieldsOf(fields, topology, source) };
        }
        return variants === undefined ? type : { kind: 'enum', name, variants };
      }
      case 'tuple':
        return { kind: 'tuple', items: type.items.map(typeOf) };
      case 'list':
        return { kind: 'list', item: typeOf(type.item) };
      case 'lattice': {
        const { lattice } = type;
        if (lattice.kind === 'or') return { kind: 'bool' };
        if (lattice.kind === 'set') return { kind: 'set', item: typeOf(lattice.of) };
        if (lattice.kind === 'map') {
          const value = typeOf(latticeType(lattice.value));
          return { kind: 'map', key: typeOf(lattice.key), value };
        }
        const written =
          lattice.kind === 'declared' ? source?.lattices.get(lattice.name) : undefined;
        return typeOf(written ?? elementOf(lattice, topology.program));
      }
      default:
        return type;
    }
  };
  return columns.map(({ name, type }) => ({ name, type: typeOf(type) }));
}

function requestOf(
  { program, nodes, members }: Topology,
  channel: Channel,
  described: ServiceChannel,
  replies: readonly ServiceChannel[],
): RequestChannel {
  const client = senderPath(program, channel);
  const commands = commandsOn(program, channel);
  const id = requestIdOf(program, channel, described.columns);
  const historyCompletions = operationsOn(program, channel).map((operation) => {
    const places = Object.fromEntries(echoedBy(operation).map(({ name, path }) => [name, path]));
    return completionOf(program, operation.reply, places);
  });
  let until: readonly Completion[] = [];
  if (commands.length > 0) {
    until = commands.map((command) => completionOf(program, command.until, { me: client, id }));
  } else if (historyCompletions.length > 0) until = historyCompletions;
  else if (id !== null && !isOperator(channel.from))
    until = derivedReplies(flowsOf(program, channel.name), channel, id, replies);
  const distinct = new Map(until.map((completion) => [JSON.stringify(completion), completion]));
  // Only the request id lets a program recognize a copy, and lets a client ignore its reply.
  const mayRetry = channel.flags.duplicating && until.every((reply) => repeatsId(reply, id));
  const receivers = nodes.filter(({ role }) => role === channel.to);
  const nodesOf = (member: number): readonly string[] =>
    receivers.filter((node) => node.member === member).map(({ name }) => name);
  const caller = channel.columns.findIndex(
    ({ name, type }) => name === 'caller' && type.kind === 'string',
  );
  const toAny = commands.some((command) => command.toAny === true);
  // Only a batcher takes requests that were written for one member of another role.
  const { written } = program;
  const toBatchers =
    toAny &&
    written !== undefined &&
    roleNamed(written, baseRole(program, channel.to)) === undefined;
  return {
    ...described,
    ...(caller !== -1 && { caller: [caller] }),
    receivers: Array.from({ length: members(channel.to) }, (_, member) => nodesOf(member)),
    // To a client, the groups of a role are its partitions. No role that it addresses has both.
    key: selectorsOf(channel),
    toAny,
    ...(toBatchers && { toBatchers }),
    client,
    id,
    retryMs: mayRetry && until.length > 0 ? (program.workload?.retryMs ?? null) : null,
    until: [...distinct.values()],
  };
}

function commandsOn({ workload }: Program, { name }: Channel) {
  return workload?.commands.filter(({ send }) => send.relation === name) ?? [];
}

function operationsOn({ history }: Program, { name }: Channel): readonly HistoryOperation[] {
  return history?.operations.filter(({ call }) => call.relation === name) ?? [];
}

/** Locates the request id. The workload says best where it is, then the history, then the names. */
function requestIdOf(program: Program, channel: Channel, columns: readonly Field[]): Path | null {
  const commands = commandsOn(program, channel);
  const operations = operationsOn(program, channel);
  const named = idsOf(columns);
  let candidates = named;
  if (commands.length > 0) candidates = commands.flatMap(({ send }) => placesOf(send.args, 'id'));
  else if (operations.length > 0) {
    const echoed = operations.flatMap(echoedBy).filter(({ isData }) => !isData);
    const paths = echoed.map(({ path }) => path);
    candidates = paths.filter((path) => typeAt(columns, path)?.kind === 'int');
  }
  // A command such as `put(me, id, id)` uses the id as data too.
  return candidates.find((path) => includesPath(named, path)) ?? candidates[0] ?? null;
}

/** Returns the variables of an operation's call that its reply repeats, with their places. */
function echoedBy({ call, reply, key, value }: HistoryOperation) {
  return leavesOf(call.args).flatMap(({ leaf, path }) => {
    if (leaf.kind !== 'variable' || placesOf(reply.args, leaf.name).length === 0) return [];
    return [{ name: leaf.name, path, isData: leaf.name === key || leaf.name === value }];
  });
}

/** Converts a reply pattern. `places` says where the request holds the variables and `me`. */
function completionOf(
  program: Program,
  { relation, args }: Atom,
  places: Readonly<Record<string, Path | null>>,
): Completion {
  const where = leavesOf(args).flatMap(({ leaf, path: at }): Condition[] => {
    if (leaf.kind === 'parameter') return [{ at, value: constantIn(program, leaf) }];
    if ('value' in leaf) return [{ at, value: leaf.value }];
    const name = leaf.kind === 'variable' ? leaf.name : leaf.kind;
    const request = Object.hasOwn(places, name) ? places[name] : null;
    return request ? [{ at, request }] : [];
  });
  return { channel: relation, where };
}

function placesOf(args: readonly Expression[], variable: string): readonly Path[] {
  return leavesOf(args)
    .filter(({ leaf }) => leaf.kind === 'variable' && leaf.name === variable)
    .map(({ path }) => path);
}

/** Returns the places of the integer columns and record fields named `id`, outermost first. */
function idsOf(fields: readonly Field[]): readonly Path[] {
  return fields
    .flatMap(({ name, type }, at): Path[] => {
      if (type.kind === 'record') return idsOf(type.fields).map((path) => [at, ...path]);
      return name === 'id' && type.kind === 'int' ? [[at]] : [];
    })
    .sort((a, b) => a.length - b.length);
}

function typeAt(fields: readonly Field[], path: Path): ValueType | undefined {
  const partOf = (type: ValueType | undefined, at: number): ValueType | undefined => {
    if (type?.kind === 'record') return type.fields[at]?.type;
    return type?.kind === 'tuple' ? type.items[at] : undefined;
  };
  return path.reduce(partOf, { kind: 'record', name: '', fields });
}

/** Returns the replies that the request id reaches. */
function derivedReplies(
  program: Program,
  channel: Channel,
  id: Path,
  replies: readonly ServiceChannel[],
): readonly Completion[] {
  const reached = columnsReachedBy(program, [`${channel.name} ${id[0]}`]);
  return replies.flatMap(({ name, role, columns }) => {
    const at = idsOf(columns).find(([column]) => reached.has(`${name} ${column}`));
    const isReply = at !== undefined && role === channel.from;
    return isReply ? [{ channel: name, where: [{ at, request: id }] }] : [];
  });
}

/** Keeps the functions that the keys call, and of the roles only their sizes. */
function declarationsFor(
  program: Program,
  keys: readonly Expression[],
): NonNullable<Service['declarations']> {
  const reached = new Set(keys);
  const called = new Set<string>();
  for (const expression of reached) {
    for (const inner of subexpressions(expression)) reached.add(inner);
    if (expression.kind !== 'call') continue;
    called.add(expression.function);
    const body = program.functions.find(({ name }) => name === expression.function)?.body;
    if (body) reached.add(body);
  }
  const empty = { relations: [], statics: [], timers: [], initial: [], clauses: [] };
  return {
    parameters: program.parameters,
    functions: program.functions.filter(({ name }) => called.has(name)),
    lattices: program.lattices,
    roles: program.roles.map((role) => ({ ...role, ...empty })),
  };
}
