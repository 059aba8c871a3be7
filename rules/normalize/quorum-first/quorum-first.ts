/** Broadcasts of which a quorum of answers is enough: the others take the message later. */

import { defined, invariant } from '../../../src/base/assert.ts';
import { atom, holds, kept, lacks, now } from '../../../src/ir/build.ts';
import { int, ME, variable } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { channelNamed, roleNamed } from '../../../src/ir/schema.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import { freshName } from '../../shared/channel/channel-use.ts';
import { renamed } from '../../shared/coordinator/rename.ts';
import { isInTurn, type QuorumChange, quorums, tellingAgain } from '../../shared/quorum/quorum.ts';

/** How long a message waits, in milliseconds: by then it should be of no use any more. */
const LATE_MS = 1000;

export function* quorumsFirst(program: Program): Iterable<ProgramProposal> {
  for (const { at, change } of quorums(program)) {
    invariant(change.kind === 'quorum', 'quorums are asked');
    const known = 'changes are about names of the program';
    const channel = defined(channelNamed(program, change.channel), known);
    const readers = defined(roleNamed(program, channel.to), known).relations;
    const isDone = readers.some((relation) => relation.name === heldName(channel));
    // What waits would be merged with what comes meanwhile.
    if (isDone || channel.columns.some(({ type }) => type.kind === 'lattice')) continue;
    yield takingLater(program, defined(roleNamed(program, at), known), change, channel);
  }
}

/** A channel whose reader has a relation of this name is left alone: who sends it does so as before. */
function heldName({ name }: Channel): string {
  return `${name}Held`;
}

/** All that was sent is sent; what is told again is told over a channel of its own, and nobody lets that wait. */
function takingLater(
  program: Program,
  sender: Role,
  change: QuorumChange,
  channel: Channel,
): ProgramProposal {
  const urgent = freshName(program, `${channel.name}Urgent`);
  const taken = freshName(program, `${channel.name}Taken`);
  const held = heldName(channel);
  const roles = program.roles.map((role) => {
    const telling = role === sender ? tellingAgain(program, role, change, urgent) : role;
    if (role.name !== channel.to) return telling;
    return taking(telling, change, { channel, urgent, taken, held });
  });
  const { enough, members, turn } = change;
  return {
    at: sender.name,
    change: { ...change, late: { taken, held } },
    after: { ...program, channels: [...program.channels, { ...channel, name: urgent }], roles },
    summary: `\`${channel.to}\` takes \`${channel.name}\` at once in ${enough} of ${members} members, in turn by \`${channel.columns[turn]?.name}\`, and in the others after a second`,
  };
}

interface Names {
  readonly channel: Channel;
  readonly urgent: string;
  readonly taken: string;
  readonly held: string;
}

/** What reads the channel reads what is taken of it now: what has just come, and what has waited. */
function taking(role: Role, change: QuorumChange, { channel, urgent, taken, held }: Names): Role {
  const { columns, dependencies } = channel;
  const x = columns.map((column) => variable(column.name));
  const turn = defined(x[change.turn], 'turns go by a column');
  const reads = new Map([[channel.name, taken]]);
  const none = new Map<string, string>();
  const late = { kind: 'expired', delayMs: int(LATE_MS), atom: atom(held, x) } as const;
  const relation = { columns, dependencies, durable: false };
  return {
    ...role,
    relations: [...role.relations, { name: taken, ...relation }, { name: held, ...relation }],
    clauses: [
      ...role.clauses.map((clause) => renamed(clause, { reads, disk: none, heads: none })),
      now(taken, x, [holds(channel.name, x), isInTurn(ME, turn, change, '<')]),
      now(held, x, [holds(channel.name, x), isInTurn(ME, turn, change, '>=')]),
      now(taken, x, [late], `${taken}Late`),
      now(taken, x, [holds(urgent, x)], `${taken}Urgent`),
      kept(held, x, lacks(taken, x)),
    ],
  };
}
