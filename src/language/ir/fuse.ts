/** Moves the statements of one role into another. The caller must show that this is correct. */

import { unionByName } from '../../base/collections.ts';
import type { Channel, Program, Role } from './program.ts';

/** Returns the program in which `role` also runs `part`, and has its channels and ids. */
export function fused(program: Program, role: Role, part: Role): Program {
  const whole: Role = {
    ...role,
    relations: unionByName(role.relations, part.relations),
    statics: unionByName(role.statics, part.statics),
    timers: unionByName(role.timers, part.timers),
    initial: [...role.initial, ...part.initial],
    clauses: [...role.clauses, ...part.clauses],
  };
  const redirected = (channel: Channel): Channel => {
    const from = channel.from === part.name ? role.name : channel.from;
    if (channel.to !== part.name) return from === channel.from ? channel : { ...channel, from };
    return { ...channel, from, to: role.name, route: [] };
  };
  const channels = program.channels.map(redirected);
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
