/** Counts the members, partitions, groups and machines of a checked program. */

import { at } from '../../base/assert.ts';
import { constantIn } from './constant.ts';
import { type Expression, variable } from './expression.ts';
import type { Channel, Program } from './program.ts';
import { baseRole, roleNamed } from './schema.ts';

/** Returns the number of members of a role. A component has as many as its base role. */
export function membersOf(program: Program, role: string): number {
  const base = baseRole(program, role);
  const size = roleNamed(program, base)?.size ?? null;
  return size === null ? 1 : constantIn(program, size);
}

/** Returns the number of partitions per member of a role. */
export function partitionsOf(program: Program, role: string): number {
  const parts = roleNamed(program, role)?.parts ?? null;
  return parts === null ? 1 : constantIn(program, parts);
}

/** Returns the parameter that names the family of a role or of its base role, or null. */
export function familyOf(program: Program, role: string): string | null {
  return roleNamed(program, baseRole(program, role))?.groups ?? null;
}

/** Returns the number of independent copies of a role, which is 1 outside a family. */
export function groupsOf(program: Program, role: string): number {
  const name = familyOf(program, role);
  return name === null ? 1 : constantIn(program, { kind: 'parameter', name });
}

/** Returns true if a channel enters a family from outside. */
export function entersFamily(program: Program, { from, to }: Channel): boolean {
  const family = familyOf(program, to);
  return family !== null && family !== familyOf(program, from);
}

/** Returns `e`, if a channel enters group `e mod groups` of a family. The default is its first column. */
export function groupKeyOf(program: Program, channel: Channel): Expression | null {
  if (!entersFamily(program, channel)) return null;
  return channel.group ?? variable(at(channel.columns, 0).name);
}

/** Returns true if both ends of a channel are in one family. Its messages stay in their group. */
export function staysInGroup(program: Program, channel: Channel): boolean {
  return familyOf(program, channel.to) !== null && !entersFamily(program, channel);
}

/** Returns the number of processes of a role, without those of its components. */
export function nodesOf(program: Program, role: string): number {
  return groupsOf(program, role) * membersOf(program, role) * partitionsOf(program, role);
}

/** Returns the total number of processes, excluding clients. */
export function machinesOf(program: Program): number {
  return program.roles
    .filter((role) => !role.external)
    .reduce((sum, { name }) => sum + nodesOf(program, name), 0);
}

/** Returns the number of processes of each member that the role belongs to, over all components. */
export function processesPerMember(program: Program, role: string): number {
  const member = baseRole(program, role);
  const components = program.roles.filter(({ name, of }) => (of ?? name) === member);
  return components.reduce((total, { name }) => total + partitionsOf(program, name), 0);
}
