/** Merges a component that the program declares as `role .. of ..` back into its parent role. */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { fused } from '../../../src/language/ir/fuse.ts';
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
    // The clauses get new ids, because their measured load belongs to the old role.
    const clauses = part.clauses.map((clause) => ({ ...clause, id: `${clause.id}Fused` }));
    yield {
      at: role.name,
      change: { role: role.name, part: part.name, first, second },
      after: fused(program, role, { ...part, clauses }, local),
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

function sends(clause: Clause, channel: string): boolean {
  return clause.kind === 'send' && clause.head.relation === channel;
}

/** Returns the clauses that send on the channel, each with its role. */
function sendersOf({ roles }: Program, { name }: Channel) {
  return roles.flatMap((role) =>
    role.clauses.filter((clause) => sends(clause, name)).map((clause) => ({ role, clause })),
  );
}
