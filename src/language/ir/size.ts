/** Counts the members, partitions and machines of a checked program. */

import { constantIn } from './constant.ts';
import type { Program } from './program.ts';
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

/** Returns the total number of processes, excluding clients. */
export function machinesOf(program: Program): number {
  return program.roles
    .filter((role) => !role.external)
    .reduce((sum, { name }) => sum + membersOf(program, name) * partitionsOf(program, name), 0);
}

/** Returns the number of processes of each member that the role belongs to, over all components. */
export function processesPerMember(program: Program, role: string): number {
  const member = baseRole(program, role);
  const components = program.roles.filter(({ name, of }) => (of ?? name) === member);
  return components.reduce((total, { name }) => total + partitionsOf(program, name), 0);
}
