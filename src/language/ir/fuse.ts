/** Moves the statements of one role into another. The caller must show that this is correct. */

import { unionByName } from '../../base/collections.ts';
import { volatile } from './build.ts';
import type { Clause } from './clause.ts';
import type { Channel, Program, Role } from './program.ts';

/**
 * Returns the program in which `role` also runs `part`, and has its channels and ids. The `local`
 * channels become relations.
 */
export function fused(
  program: Program,
  role: Role,
  part: Role,
  local: readonly Channel[] = [],
): Program {
  const derived = (clause: Clause): Clause =>
    clause.kind === 'send' && local.some(({ name }) => name === clause.head.relation)
      ? { ...clause, kind: 'now', head: { ...clause.head, destination: null } }
      : clause;
  const relations = local.map(({ name, columns, dependencies }) => ({
    ...volatile(name, columns),
    dependencies,
  }));
  const whole: Role = {
    ...role,
    relations: unionByName(role.relations, [...part.relations, ...relations]),
    statics: unionByName(role.statics, part.statics),
    timers: unionByName(role.timers, part.timers),
    initial: [...role.initial, ...part.initial],
    clauses: [...role.clauses, ...part.clauses].map(derived),
  };
  const redirected = (channel: Channel): Channel => {
    const from = channel.from === part.name ? role.name : channel.from;
    if (channel.to !== part.name) return from === channel.from ? channel : { ...channel, from };
    return { ...channel, from, to: role.name, route: [] };
  };
  const channels = program.channels.filter((channel) => !local.includes(channel)).map(redirected);
  const roles = program.roles
    .filter(({ name }) => name !== part.name)
    .map((each) => (each.name === role.name ? whole : each));
  return renameRole({ ...program, roles, channels }, part.name, role.name);
}

/** Replaces a role's name wherever it denotes member ids, in types and in clause bodies. */
function renameRole(program: Program, part: string, role: string): Program {
  return JSON.parse(JSON.stringify(program), (key, value: unknown) =>
    (key === 'role' || key === 'relation') && value === part ? role : value,
  ) as Program;
}
