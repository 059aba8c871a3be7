/** Merges a component that the program declares as `role .. of ..` back into its parent role. */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import { volatile } from '../../../src/language/ir/build.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { inboundChannels, roleNamed } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';

/** The clauses of the component `part` move into `role`, the role that it is declared `of`. */
export interface RoleFusion {
  readonly role: string;
  readonly part: string;
  /** The order in which the original takes the two halves of a fused tick. */
  readonly first: string;
  readonly second: string;
}

export function* proposeFusions(program: Program): Iterable<PassProposal<RoleFusion>> {
  for (const part of program.roles) {
    const role = part.of === null ? undefined : roleNamed(program, part.of);
    if (role === undefined) continue;
    // Localize one direction only. A request and its reply in the same tick would form a cycle.
    const down = localizableChannels(program, role, part);
    const local = down.length > 0 ? down : localizableChannels(program, part, role);
    // Without local messages either order will do, and a disk is harmless only in the second half.
    const isDownward = local.length > 0 ? down.length > 0 : !hasDisk(role);
    const [first, second] = isDownward ? [role.name, part.name] : [part.name, role.name];
    const localized = local
      .map(({ name }) => `, and derives \`${name}\` without a message`)
      .join('');
    yield {
      at: role.name,
      change: { role: role.name, part: part.name, first, second },
      after: renameRole(fuseInto(program, role, part, local), part.name, role.name),
      summary: `runs \`${part.name}\` in \`${role.name}\`${localized}`,
    };
  }
}

export function hasDisk({ relations }: Role): boolean {
  return relations.some(({ durable }) => durable);
}

/**
 * Finds the channels from one role to the other of the same member that are sent only in ticks with
 * an input. The receiver is settled in such a tick, so it could have received the message
 * immediately.
 */
function localizableChannels(program: Program, from: Role, to: Role): readonly Channel[] {
  const sender = componentOfRole(program, from.name);
  return inboundChannels(program, to.name).filter((channel) => {
    const senders = sendersOf(program, channel);
    const isLocal = senders.every(
      ({ role, clause }) =>
        role === from && clause.head.destination?.kind === 'me' && eventClause(sender, clause),
    );
    return senders.length > 0 && isLocal;
  });
}

function fuseInto(program: Program, role: Role, part: Role, local: readonly Channel[]): Program {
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
    relations: unionByName(role.relations, [...part.relations, ...relations]),
    statics: unionByName(role.statics, part.statics),
    timers: unionByName(role.timers, part.timers),
    initial: [...role.initial, ...part.initial],
    // The clauses get new ids, because their measured load belongs to the old role.
    clauses: [
      ...role.clauses,
      ...part.clauses.map((clause) => ({ ...clause, id: `${clause.id}Fused` })),
    ].map(derived),
  };
  const redirected = (channel: Channel): Channel => {
    const from = channel.from === part.name ? role.name : channel.from;
    if (channel.to !== part.name) return from === channel.from ? channel : { ...channel, from };
    return { ...channel, from, to: role.name, route: [] };
  };
  const channels = program.channels.filter((channel) => !local.includes(channel)).map(redirected);
  const roles = program.roles
    .filter((each) => each !== part)
    .map((each) => (each === role ? whole : each));
  return { ...program, roles, channels };
}

/** Replaces the component's name wherever it denotes member ids, in types and in clause bodies. */
function renameRole(program: Program, part: string, role: string): Program {
  return JSON.parse(JSON.stringify(program), (key, value: unknown) =>
    (key === 'role' || key === 'relation') && value === part ? role : value,
  ) as Program;
}

function unionByName<T extends { readonly name: string }>(
  first: readonly T[],
  second: readonly T[],
): readonly T[] {
  return [...first, ...second.filter(({ name }) => !first.some((each) => each.name === name))];
}

function sends(clause: Clause, channel: string): boolean {
  return clause.kind === 'send' && clause.head.relation === channel;
}

/** Returns the clauses that send on the channel, each with its role. */
function sendersOf({ roles }: Program, { name }: Channel) {
  return roles.flatMap((role) =>
    role.clauses.filter((clause) => sends(clause, name)).map((clause) => ({ role, clause })),
  );
}
