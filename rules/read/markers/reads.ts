/** Finds the requests of a replicated role that a single replica may execute. */

import { affectedBy, changesState } from '../../../src/language/ir/events.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { inboundChannels, isExternal, onceChannels } from '../../../src/language/ir/schema.ts';
import { repliesTo } from '../../../src/language/replication/once.ts';
import { canFaultLate } from '../../../src/language/replication/undo.ts';

export interface Read {
  readonly channel: string;
  /** Why every replica must execute it all the same, or null if one is enough. */
  readonly obstacle: string | null;
}

/** Returns the requests of clients that change no relation of the role as it was written. */
export function readsOf(written: Program, role: Role): readonly Read[] {
  return inboundChannels(written, role.name)
    .filter(({ name, from }) => isExternal(written, from) && !changesState(role, name))
    .map((channel) => ({ channel: channel.name, obstacle: obstacleTo(written, role, channel) }));
}

/** Names the state that the expansion would keep for a read. */
function obstacleTo(written: Program, role: Role, { name, flags }: Channel): string | null {
  if (flags.once) {
    return `\`${name}\` is \`once\`, so every replica stores its reply. Remove \`once\` if a retry may get a newer answer`;
  }
  const affected = affectedBy(role, name);
  const stored = onceChannels(written, role.name)
    .flatMap((request) => repliesTo(written, request))
    .find(({ channel }) => affected.has(channel.name));
  if (stored !== undefined) {
    return `\`${name}\` is answered on \`${stored.channel.name}\`, whose messages every replica stores. Give it a reply channel of its own`;
  }
  const isDelayed = role.clauses
    .flatMap(({ body }) => body)
    .some((each) => each.kind === 'expired' && affected.has(each.atom.relation));
  const loops = inboundChannels(written, role.name).some(
    (each) => each.from === role.name && affected.has(each.name),
  );
  if (isDelayed || loops)
    return `\`${name}\` starts a delay or a message to \`${role.name}\` itself`;
  return canFaultLate(written, role) ? `\`${role.name}\` keeps an undo log for its commands` : null;
}
