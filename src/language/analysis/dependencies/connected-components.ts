/**
 * Connected components of the graph of roles and channels. The dependencies in one of them follow
 * from its own clauses, so a program with a thousand services is never analyzed as a whole.
 */

import { groupByEach } from '../../../base/collections.ts';
import { memoized } from '../../../base/memoized.ts';
import { compareNumbers, sorted } from '../../../base/order.ts';
import type { Channel, Program, Role } from '../../ir/program.ts';

/** Roles and the channels that connect them. */
export interface ConnectedComponent {
  /** In program order. A role without clauses appears only if it was the starting point. */
  readonly roles: readonly Role[];
  readonly channels: readonly Channel[];
}

/**
 * Returns the connected component of a role or of a named channel. It is empty for an unknown name.
 */
export function connectedComponentOf(program: Program, start: Role | string): ConnectedComponent {
  const { roles, channels, users } = indexed(program);
  const found = new Set<Role>(typeof start === 'string' ? [] : [start]);
  const joined = new Set<string>();
  const join = (name: string): void => {
    if (joined.has(name) || !channels.has(name)) return;
    joined.add(name);
    for (const user of users.get(name) ?? []) found.add(user);
  };
  if (typeof start === 'string') join(start);
  // The set grows during the iteration.
  for (const role of found) for (const name of namesUsed(role)) join(name);
  // Sort by position, because filtering the whole program once per component would be quadratic.
  const rolePositions = [...found].map((role) => roles.get(role));
  const channelPositions = [...joined].map((name) => channels.get(name));
  return {
    roles: inProgramOrder(program.roles, rolePositions),
    channels: inProgramOrder(program.channels, channelPositions),
  };
}

function inProgramOrder<T>(
  all: readonly T[],
  positions: readonly (number | undefined)[],
): readonly T[] {
  const known = positions.filter((position) => position !== undefined);
  return sorted(known, compareNumbers).flatMap((position) => all[position] ?? []);
}

/** The positions of roles and channels in the program. */
interface Index {
  readonly roles: ReadonlyMap<Role, number>;
  readonly channels: ReadonlyMap<string, number>;
  /** For each channel, the roles that read it or send on it. */
  readonly users: ReadonlyMap<string, readonly Role[]>;
}

const indexed = memoized((program: Program): Index => {
  const roles = new Map(program.roles.map((role, at) => [role, at]));
  const channels = new Map(program.channels.map(({ name }, at) => [name, at]));
  const users = groupByEach(program.roles, (role) =>
    [...namesUsed(role)].filter((name) => channels.has(name)),
  );
  return { roles, channels, users };
});

/** Memoized by role, because a rewrite leaves most role objects unchanged. */
const namesUsed = memoized((role: Role): ReadonlySet<string> => {
  const names = new Set<string>();
  for (const { head, body } of role.clauses) {
    names.add(head.relation);
    for (const literal of body) {
      if (literal.kind !== 'condition' && literal.kind !== 'bind') names.add(literal.atom.relation);
    }
  }
  return names;
});
