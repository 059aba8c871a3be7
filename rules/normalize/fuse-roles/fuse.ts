/** A part that a program has made a process of its own, back in the role that it is a part of. */

import { componentOfRole } from '../../../src/analysis/component.ts';
import { eventClause } from '../../../src/analysis/events.ts';
import { volatile } from '../../../src/ir/build.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { inboundChannels, roleNamed } from '../../../src/ir/schema.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import { channelUse, sends } from '../../shared/channel/channel-use.ts';

export function* fusions(program: Program): Iterable<ProgramProposal> {
  for (const part of program.roles) {
    const role = part.of === null ? undefined : roleNamed(program, part.of);
    if (role === undefined) continue;
    // In one direction only: a question and its answer within one tick would be a cycle.
    const down = told(program, role, part);
    const local = down.length > 0 ? down : told(program, part, role);
    const spared = local.map(({ name }) => `, and derives \`${name}\` without a message`).join('');
    yield {
      at: role.name,
      change: { kind: 'fuse', role: role.name, part: part.name },
      after: named(fused(program, role, part, local), part.name, role.name),
      summary: `runs \`${part.name}\` in \`${role.name}\`${spared}`,
    };
  }
}

/**
 * Channels on which one tells the other of the same member, and only in ticks with an input: then the other one is settled, and
 * could have taken the message at once.
 */
function told(program: Program, from: Role, to: Role): readonly Channel[] {
  const teller = componentOfRole(program, from.name);
  return inboundChannels(program, to.name).filter((channel) => {
    const { senders } = channelUse(program, channel);
    const isLocal = senders.every(
      ({ role, clause }) =>
        role === from && clause.head.destination?.kind === 'me' && eventClause(teller, clause),
    );
    return senders.length > 0 && isLocal;
  });
}

function fused(program: Program, role: Role, part: Role, local: readonly Channel[]): Program {
  const derived = (clause: Clause): Clause =>
    local.some(({ name }) => sends(clause, name))
      ? { ...clause, kind: 'now', head: { ...clause.head, destination: null } }
      : clause;
  const relations = local.map(({ name, columns, dependencies }) => ({
    ...volatile(name, columns),
    dependencies,
  }));
  const whole: Role = {
    ...role,
    relations: united(role.relations, [...part.relations, ...relations]),
    statics: united(role.statics, part.statics),
    timers: united(role.timers, part.timers),
    initial: [...role.initial, ...part.initial],
    // Under new ids: what was counted of them was counted at another role.
    clauses: [
      ...role.clauses,
      ...part.clauses.map((clause) => ({ ...clause, id: `${clause.id}Fused` })),
    ].map(derived),
  };
  const channels = program.channels
    .filter((channel) => !local.includes(channel))
    .map((channel) => (channel.from === part.name ? { ...channel, from: role.name } : channel))
    .map((channel) =>
      channel.to === part.name ? { ...channel, to: role.name, route: [] } : channel,
    );
  const roles = program.roles
    .filter((each) => each !== part)
    .map((each) => (each === role ? whole : each));
  return { ...program, roles, channels };
}

/** The name of a part stands for the ids of its members, in types and in bodies, wherever these are. */
function named(program: Program, part: string, role: string): Program {
  return JSON.parse(JSON.stringify(program), (key, value: unknown) =>
    (key === 'role' || key === 'relation') && value === part ? role : value,
  ) as Program;
}

function united<T extends { readonly name: string }>(
  first: readonly T[],
  second: readonly T[],
): readonly T[] {
  return [...first, ...second.filter(({ name }) => !first.some((each) => each.name === name))];
}
