/** Finds the messages that a process can take from its own outbox, without help from its host. */

import type { Program, Role } from '../../language/ir/program.ts';
import { inboundChannels } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';

/**
 * Returns the reliable channels on which a message to `me` stays in its process. Such a message may
 * overtake others, so the channel must be unordered. It has only numbers, so it is never too large.
 */
export function ownChannels(program: Program, role: Role): readonly string[] {
  if (partitionsOf(program, role.name) > 1) return [];
  const sent = new Set(role.clauses.map(({ head }) => head.relation));
  return inboundChannels(program, role.name)
    .filter(({ name, flags }) => sent.has(name) && !flags.lossy && !flags.ordered)
    .filter(({ columns }) => columns.every(({ type }) => type.kind === 'int'))
    .map(({ name }) => name);
}
