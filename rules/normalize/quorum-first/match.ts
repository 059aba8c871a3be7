/** Makes the members outside a broadcast's quorum defer the message. */

import { defined } from '../../../src/base/assert.ts';
import { atom, holds, lacks, now, persistWhile } from '../../../src/language/ir/build.ts';
import { int, ME, variable } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { renameRelations } from '../../../src/language/ir/rename.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import {
  memberInQuorum,
  type QuorumChange,
  quorumBroadcasts,
  sendToOthersInFallback,
} from '../../shared/quorum/broadcast.ts';

/** All members receive the broadcast, and those outside the quorum defer it. */
export interface Deferral extends QuorumChange {
  /** The new relation of the messages that are processed in this tick. */
  readonly taken: string;
  /** The new relation of the deferred messages. */
  readonly held: string;
}

/** The delay of a deferred message, in milliseconds. By then it should be obsolete. */
const LATE_MS = 1000;

export function* proposeDeferrals(program: Program): Iterable<PassProposal<Deferral>> {
  for (const { role, channel, change } of quorumBroadcasts(program)) {
    const { clauses } = defined(roleNamed(program, channel.to), 'the receiver is a role');
    const isDone = clauses.some(({ id }) => id === deferringId(channel));
    // A lattice column would merge deferred messages with later ones.
    if (isDone || channel.columns.some(({ type }) => type.kind === 'lattice')) continue;
    yield deferral(program, role, change, channel);
  }
}

/** The id of the clause that defers messages. It marks a channel as already rewritten. */
function deferringId({ name }: Channel): string {
  return `${name}Held`;
}

/**
 * The broadcast is unchanged. During the fallback, copies go on a channel that is never deferred.
 */
function deferral(
  program: Program,
  sender: Role,
  change: QuorumChange,
  channel: Channel,
): PassProposal<Deferral> {
  const urgent = freshName(program, `${channel.name}Urgent`);
  const taken = freshName(program, `${channel.name}Taken`);
  const held = freshName(program, `${channel.name}Held`);
  const roles = program.roles.map((role) => {
    const withUrgent =
      role === sender ? sendToOthersInFallback(program, role, change, urgent) : role;
    if (role.name !== channel.to) return withUrgent;
    return deferAtReceiver(withUrgent, change, { channel, urgent, taken, held });
  });
  const { quorumSize, members, rotationColumn } = change;
  return {
    at: sender.name,
    change: { ...change, taken, held },
    after: { ...program, channels: [...program.channels, { ...channel, name: urgent }], roles },
    summary: `\`${channel.to}\` processes \`${channel.name}\` immediately at ${quorumSize} of ${members} members, round-robin by \`${channel.columns[rotationColumn]?.name}\`, and a second later at the others`,
  };
}

interface Names {
  readonly channel: Channel;
  readonly urgent: string;
  readonly taken: string;
  readonly held: string;
}

/** Redirects the channel's readers to a relation of the messages that are due in this tick. */
function deferAtReceiver(
  role: Role,
  change: QuorumChange,
  { channel, urgent, taken, held }: Names,
): Role {
  const { columns, dependencies } = channel;
  const x = columns.map((column) => variable(column.name));
  const rotation = defined(x[change.rotationColumn], 'the rotation column exists');
  const reads = new Map([[channel.name, taken]]);
  const none = new Map<string, string>();
  const late = { kind: 'expired', delayMs: int(LATE_MS), atom: atom(held, x) } as const;
  const relation = { columns, dependencies, durable: false };
  return {
    ...role,
    relations: [...role.relations, { name: taken, ...relation }, { name: held, ...relation }],
    clauses: [
      ...role.clauses.map((clause) => renameRelations(clause, { reads, disk: none, heads: none })),
      now(taken, x, [holds(channel.name, x), memberInQuorum(ME, rotation, change, '<')]),
      now(
        held,
        x,
        [holds(channel.name, x), memberInQuorum(ME, rotation, change, '>=')],
        deferringId(channel),
      ),
      now(taken, x, [late], `${taken}Late`),
      now(taken, x, [holds(urgent, x)], `${taken}Urgent`),
      persistWhile(held, x, lacks(taken, x)),
    ],
  };
}
