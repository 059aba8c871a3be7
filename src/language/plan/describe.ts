/** Describes the roles and channels of a program in the form that plan documents use. */

import { type Design, designOf, noLog, routeOf } from '../ir/design.ts';
import type { Expression } from '../ir/expression.ts';
import { printClause } from '../ir/print/clause.ts';
import { printExpression } from '../ir/print/expression.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { channelNamed, inboundChannels, roleNamed } from '../ir/schema.ts';
import { familyOf, groupKeyOf, groupsOf, membersOf, partitionsOf } from '../ir/size.ts';
import { typeOf } from '../ir/typing.ts';
import type {
  BrokenDependencyText,
  Deployment,
  DeploymentSummary,
  PlanChannel,
  PlanRole,
  ReplicaGroups,
} from './document.ts';
import type { RoleSize } from './machines.ts';

/** The fields of a `PlanRole` that follow from the program alone. */
export type RoleDescription = Omit<
  PlanRole,
  'by' | 'utilization' | 'hostUtilization' | 'messages' | 'inputsAtOnce'
>;

/** Describes every role except the clients. */
export function describeRoles(program: Program): readonly RoleDescription[] {
  return program.roles
    .filter((role) => !role.external)
    .map((role) => ({
      ...roleSize(program, role),
      partitionKey: partitionKey(program, role.name),
      clauses: role.clauses.map((clause) => printClause(clause)),
    }));
}

/** Returns the numbers of a role's groups, members and partitions. */
export function roleSize(program: Program, role: Role): RoleSize {
  return {
    name: role.name,
    origin: role.of ?? role.name,
    instances: partitionsOf(program, role.name),
    of: membersOf(program, role.name),
    ...(groupsOf(program, role.name) > 1 && { groups: groupsOf(program, role.name) }),
    ...(role.size !== null && membersOf(program, role.name) === 1 && { numbered: true }),
  };
}

/** Describes the roles of an expanded program that have a log or several groups. */
export function describeGroups(program: Program, design: Design): readonly ReplicaGroups[] {
  const { written, display } = program;
  if (written === undefined) return [];
  return written.roles.flatMap(({ name: role, log }) => {
    const { isBatched = false, hasGroups, keys, reads } = designOf(design, role) ?? {};
    if (log === undefined && familyOf(program, role) === null) return [];
    const routes = inboundChannels(written, role).flatMap((channel) =>
      routeOf(channel, (hasGroups && keys) || {}),
    );
    return {
      role,
      log: log ?? noLog,
      tolerates: new Map(display?.tolerated).get(role) ?? 0,
      count: groupsOf(program, role),
      partitionKey: [...new Set(routes.map(printExpression))],
      batched: isBatched,
      ...(reads && { reads }),
    };
  });
}

/** Describes every channel of `program`. Channels that `base` lacks are marked as introduced. */
export function describeChannels(base: Program, program: Program): readonly PlanChannel[] {
  return program.channels.map((channel) => ({
    name: channel.name,
    from: channel.from,
    to: channel.to,
    route: groupText(program, channel) + routeText(program, channel),
    introduced: channelNamed(base, channel.name) === undefined,
  }));
}

/**
 * Returns the part of a role's key that routes channels of the original, if there is one. The rest
 * only routes generated control messages.
 */
export function commandKey(
  { name, partitionKey }: Pick<PlanRole, 'name' | 'partitionKey'>,
  channels: readonly PlanChannel[],
): readonly string[] {
  const received = channels.filter(({ to, introduced }) => to === name && !introduced);
  const routed = partitionKey.filter((key) => received.some(({ route }) => mentions(route, key)));
  return routed.length > 0 ? routed : partitionKey;
}

/** A key that is a name must occur as a whole word, so that `id` does not match `valid`. */
function mentions(route: string, key: string): boolean {
  const isName = !/\W/.test(key);
  return isName ? route.split(/\W+/).includes(key) : route.includes(key);
}

/** Leaves out the clauses, and reduces each key to its `commandKey`. */
export function summarize(
  { machines, roles, predicted, traffic, placement }: Deployment,
  channels: readonly PlanChannel[],
): DeploymentSummary {
  const brief = roles.map(({ clauses: _, ...role }) => ({
    ...role,
    partitionKey: commandKey(role, channels),
  }));
  return {
    machines,
    roles: brief,
    predicted,
    ...(traffic && { traffic }),
    ...(placement && { placement }),
  };
}

/** Returns the CPU time per command of a role's busiest process, or the bottleneck's, in µs. */
export function timeOf(
  { predicted }: DeploymentSummary,
  role?: Pick<PlanRole, 'utilization'>,
): number {
  if (predicted.throughput === 0) return 0;
  const utilization = role === undefined ? 1 : (role.utilization ?? 0);
  return (1e6 * utilization) / predicted.throughput;
}

/** Returns the distinct expressions that route a role's inbound channels, if it is partitioned. */
function partitionKey(program: Program, role: string): readonly string[] {
  if (partitionsOf(program, role) <= 1) return [];
  const terms = inboundChannels(program, role).flatMap(({ route }) => route);
  // A constant only sends messages without a key, such as `session_open`, to one partition.
  const keys = terms.filter(({ kind }) => kind !== 'int');
  return [...new Set((keys.length > 0 ? keys : terms).map(printExpression))];
}

function groupText(program: Program, channel: Channel): string {
  const groups = groupsOf(program, channel.to);
  const key = groupKeyOf(program, channel);
  if (groups === 1 || key === null) return '';
  const text = printExpression(key);
  return `group ${key.kind === 'binary' ? `(${text})` : text} mod ${groups}, `;
}

function routeText(program: Program, channel: Channel): string {
  const partitions = partitionsOf(program, channel.to);
  if (partitions <= 1) return 'member';
  const [key, ...others] = channel.route;
  const text = channel.route.map(printExpression).join(', ');
  if (key === undefined || others.length > 0 || !isInteger(program, channel, key)) {
    return `member, hash(${text}) mod ${partitions}`;
  }
  if (key.kind !== 'binary') return `member, ${text} mod ${partitions}`;
  const isReduced = key.operator === '%' && text.endsWith(` % ${partitions}`);
  return isReduced ? `member, ${text}` : `member, (${text}) mod ${partitions}`;
}

function isInteger(program: Program, { columns, to }: Channel, key: Expression): boolean {
  const role = roleNamed(program, to);
  const types = new Map(columns.map(({ name, type }) => [name, type]));
  return role !== undefined && typeOf(key, { program, role, types })?.kind === 'int';
}

/** Says where the two facts that break a declared dependency occurred. */
export function describeConflict({ node, facts }: BrokenDependencyText): string {
  const both = facts.join(' and ');
  return node === undefined ? `one run has ${both}` : `${node} has ${both} in one tick`;
}
