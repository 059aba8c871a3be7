/**
 * The topology of a program: its nodes, their fault domains, and the routing of messages to nodes.
 * The simulator, the model checker, the runtime and the client all use this one numbering.
 *
 * There is one node for each partition of each member of each group of each role. A
 * member of a base role in one group, together with all components and partitions split from it, is
 * one fault domain (docs/explanations/correctness.md#faults).
 *
 * Clients import this module, so it must not depend on the code generator.
 */

import { at, defined } from '../../base/assert.ts';
import type { Head } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import {
  baseRole,
  channelNamed,
  clientRoles,
  outboundChannels,
  roleNamed,
} from '../../language/ir/schema.ts';
import { groupKeyOf, groupsOf, partitionsOf, staysInGroup } from '../../language/ir/size.ts';
import { compileExpression, frameOf } from './closures/expression.ts';
import { variableTable } from './closures/join.ts';
import { EvaluationAbort, type RuntimeFault } from './fault.ts';
import { type ExternalFunctions, functionTable, scopeOf } from './functions.ts';
import { partitionOf } from './route.ts';
import type { Fact, Value } from './value.ts';

/** One member of a role, or one partition of it. */
export interface TopologyNode {
  /** Index into `Topology.nodes`. */
  readonly index: number;
  /**
   * For example `leader`, `acceptor:2` (member 2) or `acceptorShard:2/1` (member 2, partition 1).
   * A role with several groups has the group after its name: `acceptor.1:2`.
   */
  readonly name: string;
  readonly role: string;
  /** The member number, which is the value of `me`. */
  readonly member: number;
  /** The group number; 0 if the role has no groups. */
  readonly group: number;
  /**
   * Tells apart the processes with one role and member: `group * partitions + partition`. Peers and
   * certificates therefore identify a process without knowing of groups.
   */
  readonly part: number;
  /** Index into `Topology.domains`. */
  readonly domain: number;
}

/** One member of a base role in one group, with the indexes of all nodes that implement it. */
export interface FaultDomain {
  readonly index: number;
  /** For example `leader:0`, or `acceptor.1:2` (group 1, member 2). */
  readonly name: string;
  readonly role: string;
  readonly group: number;
  readonly member: number;
  readonly nodes: readonly number[];
}

/** A channel, with the properties that determine how it is transported. */
export interface TopologyChannel {
  /** Index into the program's channels, which identifies the channel on the wire. */
  readonly index: number;
  readonly channel: Channel;
  /**
   * True for a channel between nodes that is not lossy. Its messages are retransmitted until
   * acknowledged.
   */
  readonly sequenced: boolean;
  readonly toClients: boolean;
}

/** Returned by a `Router` when the destination is a client rather than a node. */
export const TO_CLIENT = -1;

export interface Topology {
  readonly program: Program;
  readonly nodes: readonly TopologyNode[];
  readonly domains: readonly FaultDomain[];
  readonly channels: ReadonlyMap<string, TopologyChannel>;
  /** The number of members of each external role that has no declared size. */
  readonly clients: number;
  /** Returns the number of members of a role. */
  readonly members: (role: string) => number;
  /** Returns the router of a channel. Hot paths should look it up once and keep it. */
  readonly router: (channel: string) => Router;
}

/**
 * Routes a fact that is addressed to member `destination` of the receiving role. Returns a node
 * index, `TO_CLIENT`, or a `no-such-address` fault. Clients omit `senderGroup`.
 */
export type Router = (
  destination: number,
  fact: Fact,
  senderGroup?: number,
) => number | RuntimeFault;

export interface TopologyOptions {
  readonly clients: number;
  /** Implementations of external functions, which partition keys may call. */
  readonly functions: ExternalFunctions;
}

/**
 * Builds the topology. Nodes are numbered by role in program order, then by group, then by member,
 * then by partition.
 */
export function topologyOf(program: Program, options: TopologyOptions): Topology {
  const { clients, functions } = options;
  const counts = new Map(
    program.roles.map(({ name }) => [name, memberCount(program, name, clients)]),
  );
  const members = (role: string): number => defined(counts.get(role), `\`${role}\` is a role`);
  const nodes: TopologyNode[] = [];
  const domains = new Map<string, FaultDomain & { nodes: number[] }>();
  const addMember = ({ name: role, size }: Role, group: number, member: number): void => {
    const base = baseRole(program, role);
    const key = `${nameInGroup(program, base, group)}:${member}`;
    const added = { index: domains.size, name: key, role: base, group, member, nodes: [] };
    const domain = domains.get(key) ?? added;
    domains.set(key, domain);
    const isSingle = size === null && members(role) === 1;
    const stem = `${nameInGroup(program, role, group)}${isSingle ? '' : `:${member}`}`;
    const parts = partitionsOf(program, role);
    for (let partition = 0; partition < parts; partition++) {
      const index = nodes.length;
      const name = parts === 1 ? stem : `${stem}/${partition}`;
      const part = group * parts + partition;
      domain.nodes.push(index);
      nodes.push({ index, name, role, member, group, part, domain: domain.index });
    }
  };
  const firstNodes = new Map<string, number>();
  for (const role of program.roles) {
    if (role.external) continue;
    firstNodes.set(role.name, nodes.length);
    for (let group = 0; group < groupsOf(program, role.name); group++) {
      for (let member = 0; member < members(role.name); member++) addMember(role, group, member);
    }
  }
  const routers = new Map(
    program.channels.map((channel) => {
      const receivers = { members: members(channel.to), first: firstNodes.get(channel.to) ?? null };
      return [channel.name, compileRouter(program, channel, receivers, functions)];
    }),
  );
  return {
    program,
    nodes,
    domains: [...domains.values()],
    channels: new Map(
      program.channels.map((channel, index) => [channel.name, classify(program, channel, index)]),
    ),
    clients,
    members,
    router: (name) => defined(routers.get(name), `\`${name}\` is a channel`),
  };
}

/** Returns the members that have a node on each host, as far as a host has several. */
export function membersByHost({
  program,
  nodes,
  domains,
}: Topology): readonly (readonly FaultDomain[])[] {
  const members = (program.hosts ?? []).map((names) => {
    const hosted = nodes.filter(({ name }) => names.includes(name));
    return [...new Set(hosted.map(({ domain }) => at(domains, domain)))];
  });
  return members.filter((each) => each.length > 1);
}

/** Returns the name of a role in one of its groups: `acceptor.1`, or `acceptor` if it has one. */
export function nameInGroup(program: Program, role: string, group: number): string {
  return groupsOf(program, role) === 1 ? role : `${role}.${group}`;
}

/**
 * Returns the number of members of a role. A role split from another has as many as its base role.
 * A role without a declared size has one member, or `clients` members if it is external.
 */
export function memberCount(program: Program, role: string, clients: number): number {
  const { size, external } = declaredRole(program, baseRole(program, role));
  if (size !== null) return constantIn(program, size);
  return external ? clients : 1;
}

/**
 * Builds the topology of a real deployment. Any 32-bit number is then an id of an external role
 * without a declared size, so that messages and stored facts do not depend on the number of clients.
 */
export function wireTopology(program: Program, functions: ExternalFunctions): Topology {
  return topologyOf(program, { clients: 2 ** 32 - 1, functions });
}

/** Returns the heads of the clauses by which one node may send to another. */
export function sendsBetween(
  { program }: Topology,
  from: TopologyNode,
  to: TopologyNode,
): readonly Head[] {
  return declaredRole(program, from.role).clauses.flatMap(({ kind, head }) => {
    const channel = kind === 'send' ? channelNamed(program, head.relation) : undefined;
    if (channel?.to !== to.role) return [];
    if (from.group !== to.group && staysInGroup(program, channel)) return [];
    const canReach = head.destination?.kind !== 'me' || from.member === to.member;
    return canReach ? [head] : [];
  });
}

/**
 * Returns the index of the node that leads its siblings through restarts and pauses. A node
 * with state is preferred, since a restart of the hub always restarts the whole member.
 */
export function hubOf({ program, domains, nodes }: Topology, node: TopologyNode): number {
  const siblings = domains[node.domain]?.nodes ?? [];
  const hasState = (index: number): boolean =>
    declaredRole(program, at(nodes, index).role).clauses.some(({ kind }) => kind === 'next');
  return siblings.find(hasState) ?? at(siblings, 0);
}

/** Returns the nodes that `node` opens a link to: those that it sends messages or pings to. */
export function linkedNodes(topology: Topology, node: TopologyNode): readonly TopologyNode[] {
  const isHub = hubOf(topology, node) === node.index;
  return topology.nodes.filter(
    (each) =>
      each.index !== node.index &&
      ((isHub && each.domain === node.domain) || sendsBetween(topology, node, each).length > 0),
  );
}

/** Returns the nodes that receive from or send to these external roles. */
export function clientFacingNodes(
  topology: Topology,
  roles: readonly Role[] = clientRoles(topology.program),
): readonly TopologyNode[] {
  const { program, nodes } = topology;
  const external = new Set(roles.map(({ name }) => name));
  return nodes.filter(
    (node) =>
      program.channels.some((each) => external.has(each.from) && each.to === node.role) ||
      channelsSentBy(topology, node).some(({ channel }) => external.has(channel.to)),
  );
}

function channelsSentBy(topology: Topology, node: TopologyNode): readonly TopologyChannel[] {
  const role = topology.program.roles.find(({ name }) => name === node.role);
  const sent = new Set(
    role?.clauses.flatMap(({ kind, head }) => (kind === 'send' ? [head.relation] : [])),
  );
  return outboundChannels(topology.program, node.role)
    .filter((channel) => sent.has(channel.name))
    .map((channel) =>
      defined(topology.channels.get(channel.name), 'the topology has every channel of the program'),
    );
}

function declaredRole(program: Program, name: string): Role {
  return defined(roleNamed(program, name), `\`${name}\` is a role`);
}

function classify(program: Program, channel: Channel, index: number): TopologyChannel {
  const toClients = declaredRole(program, channel.to).external;
  const fromClients = declaredRole(program, channel.from).external;
  const sequenced = !channel.flags.lossy && !toClients && !fromClients;
  return { index, channel, sequenced, toClients };
}

/** The receiving role of a channel. */
interface Receivers {
  readonly members: number;
  /** The index of the role's first node, or null for an external role. */
  readonly first: number | null;
}

function compileRouter(
  program: Program,
  channel: Channel,
  { members, first }: Receivers,
  functions: ExternalFunctions,
): Router {
  const { name } = channel;
  const parts = partitionsOf(program, channel.to);
  const groups = groupsOf(program, channel.to);
  const groupKey = groupKeyOf(program, channel);
  const groupOf =
    groupKey && compilePartitionKey(program, { ...channel, route: [groupKey] }, functions);
  const keyOf = compilePartitionKey(program, channel, functions);
  return (destination, fact, senderGroup = 0) => {
    if (!Number.isInteger(destination) || destination < 0 || destination >= members) {
      return noSuchAddress(
        `\`${name}\` addresses ${channel.to}:${destination}; there are ${members}`,
      );
    }
    if (first === null) return TO_CLIENT;
    let part = 0;
    if (parts > 1) {
      if (channel.route.length === 0) {
        return noSuchAddress(`\`${name}\` goes to a partitioned role but has no partition key`);
      }
      const key = keyOf(fact);
      if (key === null)
        return noSuchAddress(`the partition key of \`${name}\` cannot be evaluated`);
      part = partitionOf(key, parts);
    }
    let group = groups > 1 ? senderGroup : 0;
    if (groups > 1 && groupOf !== null) {
      const key = groupOf(fact);
      if (key === null) return noSuchAddress(`the group of \`${name}\` cannot be evaluated`);
      group = partitionOf(key, groups);
    }
    return first + (group * members + destination) * parts + part;
  };
}

function noSuchAddress(message: string): RuntimeFault {
  return { kind: 'no-such-address', message, clause: null, node: null };
}

/**
 * Compiles the channel's `by` expressions. The compiled function returns null if evaluation fails.
 */
export function compilePartitionKey(
  program: Program,
  channel: Pick<Channel, 'route'> & { readonly columns: readonly { readonly name: string }[] },
  functions: ExternalFunctions,
): (fact: Fact) => Fact | null {
  const [only, ...others] = channel.route;
  const column = channel.columns.findIndex(
    ({ name }) => only?.kind === 'variable' && name === only.name,
  );
  // Most keys are one column. V8 can then inline the whole router and allocate nothing.
  if (column !== -1 && others.length === 0) return (fact) => [fact[column] as Value];
  const table = variableTable();
  for (const { name } of channel.columns) table.at(name);
  const scope = scopeOf(program, table.at, functionTable(program, functions));
  const evaluators = channel.route.map((expression) => compileExpression(expression, scope));
  return (fact) => {
    const frame = frameOf([...fact]);
    try {
      return evaluators.map((evaluate) => evaluate(frame));
    } catch (thrown) {
      if (thrown instanceof EvaluationAbort) return null;
      throw thrown;
    }
  };
}
