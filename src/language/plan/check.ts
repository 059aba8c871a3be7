/**
 * Checks that a plan is a well-formed deployment of a program. The checks use only the two
 * programs, because extraction may have bugs and a saved plan may have been edited. The plan's
 * behaviour is checked separately, by the refinement checker in `src/engine/verify`.
 */

import { groupBy } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { readsOf } from '../ir/clause.ts';
import type { Parameter, Program, Role } from '../ir/program.ts';
import { baseRole, channelExposing } from '../ir/schema.ts';
import { membersOf, partitionsOf } from '../ir/size.ts';

/**
 * Returns a phrase for each problem, or an empty list if the plan is well formed. `routeClients`
 * allows it to redirect clients within a member.
 */
export function planProblems(
  base: Program,
  plan: Program,
  routeClients = false,
): readonly string[] {
  return [
    ...structureProblems(base, plan, routeClients),
    ...missingSends(base, plan),
    ...splitRelations(plan),
  ];
}

/**
 * Returns only the problems that prevent verification. Errors in clauses are left to the refinement
 * checker.
 */
export function structureProblems(
  base: Program,
  plan: Program,
  routeClients = false,
): readonly string[] {
  return [
    ...changedDeclarations(base, plan),
    ...changedChannels(base, plan, routeClients),
    ...missingRoles(base, plan),
    ...partitioningProblems(base, plan),
  ];
}

/**
 * A plan must keep the parameters, types, functions, lattices, workload and history declaration.
 */
function changedDeclarations(base: Program, plan: Program): readonly string[] {
  const parameters = plan.parameters.filter((each) => !isPartitionCount(each, base, plan));
  const changed = (what: string, before: unknown, after: unknown): readonly string[] =>
    isSame(before, after) ? [] : [`it changes the ${what}`];
  return [
    ...changed('parameters', base.parameters.map(constantOf), parameters.map(constantOf)),
    ...changed('opaque types', base.opaqueTypes, plan.opaqueTypes),
    ...changed('functions', base.functions, plan.functions),
    ...changed('lattices', base.lattices, plan.lattices),
    ...changed('workload', base.workload, plan.workload),
    ...changed('history', base.history, plan.history),
  ];
}

/**
 * Returns true for a new parameter that holds a component's number of partitions, which clauses use
 * to send to every partition. Its value is 1, or a role declares it as its `parts`.
 */
function isPartitionCount({ name, value }: Parameter, base: Program, plan: Program): boolean {
  const counts = ({ parts }: Role): boolean => parts?.kind === 'parameter' && parts.name === name;
  return (
    !base.parameters.some((each) => each.name === name) && (value === 1 || plan.roles.some(counts))
  );
}

function constantOf({ name, value }: Parameter): readonly [string, number] {
  return [name, value];
}

function isSame(a: unknown, b: unknown): boolean {
  return canonicalJson(a) === canonicalJson(b);
}

/**
 * Channels must keep their flags. A client channel must also keep its columns, and its receiver if
 * clients send it. An internal channel may lose or gain columns, or become a relation of its receiver. One
 * within a member may disappear.
 */
function changedChannels(base: Program, plan: Program, routeClients: boolean): readonly string[] {
  const external = new Set(base.roles.filter((role) => role.external).map((role) => role.name));
  const planned = byName(plan.channels);
  return base.channels.flatMap((channel) => {
    const { name, columns, flags, from, to } = channel;
    const inPlan = planned.get(name);
    const isInner = !external.has(from) && !external.has(to);
    if (inPlan === undefined) {
      const member = baseRole(base, to);
      const mayGo = isInner && (baseRole(base, from) === member || isDerivedBy(plan, member, name));
      return mayGo ? [] : [`it has no channel \`${name}\``];
    }
    const remaining = columns.filter((each) => inPlan.columns.some((other) => isSame(each, other)));
    const added = inPlan.columns.slice(columns.length);
    const expected = isInner ? [...remaining, ...added] : columns;
    if (!isSame(inPlan.columns, expected) || !isSame(inPlan.flags, flags)) {
      return [`channel \`${name}\` has different columns or flags`];
    }
    const isRedirected = routeClients
      ? baseRole(plan, inPlan.to) !== baseRole(base, to)
      : inPlan.to !== to;
    return external.has(from) && isRedirected
      ? [`clients send \`${name}\` to \`${to}\`, not to \`${inPlan.to}\``]
      : [];
  });
}

function isDerivedBy({ roles }: Program, member: string, name: string): boolean {
  return roles.some(
    (role) => memberOf(role) === member && role.relations.some((each) => each.name === name),
  );
}

/**
 * Every original role that is not a component of another must keep its name and member count. It
 * may gain members only if clients cannot observe that.
 */
function missingRoles(base: Program, plan: Program): readonly string[] {
  const planned = byName(plan.roles);
  return base.roles.flatMap(({ name, of, size }) => {
    const inPlan = planned.get(name);
    if (inPlan === undefined) return of === null ? [`the plan has no \`${name}\``] : [];
    if (isSame(inPlan.size, size)) return [];
    const hasGrown =
      membersOf(plan, name) > membersOf(base, name) && channelExposing(base, name) === undefined;
    return hasGrown ? [] : [`\`${name}\` has a different number of members`];
  });
}

/** Every remaining channel that a role sent on must still be sent on by one of its components. */
function missingSends(base: Program, plan: Program): readonly string[] {
  const written = new Set(base.roles.map((role) => role.name));
  const members = groupBy(plan.roles, memberOf);
  const planned = byName(plan.roles);
  const channels = byName(plan.channels);
  return base.roles.flatMap((role) => {
    const home = planned.has(role.name) ? role.name : memberOf(role);
    const components = (members.get(memberOf(role)) ?? []).filter(
      ({ name }) => name === home || !written.has(name),
    );
    const sent = new Set(components.flatMap(sentNames));
    const lost = sentNames(role).filter((name) => channels.has(name) && !sent.has(name));
    return lost.map((name) => `no component of \`${role.name}\` sends \`${name}\``);
  });
}

/**
 * A relation that two components of a member derive is really two relations, so neither component
 * may read it.
 */
function splitRelations(plan: Program): readonly string[] {
  const members = groupBy(plan.roles, memberOf);
  return plan.roles.flatMap((role) => {
    const siblings = (members.get(memberOf(role)) ?? []).filter((each) => each !== role);
    const elsewhere = new Set(siblings.flatMap(derivedNames));
    const here = new Set(derivedNames(role));
    const read = new Set(role.clauses.flatMap(readsOf));
    const split = [...read].filter((name) => here.has(name) && elsewhere.has(name));
    return split.map(
      (name) =>
        `\`${name}\` is derived in \`${role.name}\` and in another component of the same member`,
    );
  });
}

/** Returns the role that a component belongs to, or the role itself if it is not a component. */
function memberOf({ name, of }: Role): string {
  return of ?? name;
}

function byName<T extends { readonly name: string }>(list: readonly T[]): ReadonlyMap<string, T> {
  return new Map(list.map((each) => [each.name, each]));
}

function sentNames({ clauses }: Role): readonly string[] {
  return clauses.filter(({ kind }) => kind === 'send').map(({ head }) => head.relation);
}

function derivedNames({ clauses }: Role): readonly string[] {
  return clauses.filter(({ kind }) => kind !== 'send').map(({ head }) => head.relation);
}

/**
 * A component that the plan partitions must have no initial facts, and a route on every inbound
 * channel. The program's own partitions may have initial facts.
 */
function partitioningProblems(base: Program, plan: Program): readonly string[] {
  return plan.roles.flatMap((role) => {
    if (partitionsOf(plan, role.name) <= 1 || partitionsOf(base, role.name) > 1) return [];
    const unrouted = plan.channels.filter(
      (channel) => channel.to === role.name && channel.route.length === 0,
    );
    return [
      ...role.initial.map(
        (fact) =>
          `\`${role.name}\` is partitioned, and each partition would start with \`${fact.relation}\``,
      ),
      ...unrouted.map(
        (channel) => `\`${channel.name}\` has no route to a partition of \`${role.name}\``,
      ),
    ];
  });
}
