/** The whole-program pass `normalize/ask-quorum`. */

import type { Program } from '../../../src/language/ir/program.ts';
import {
  type Examples,
  type PassProposal,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import { unwatched } from '../../shared/channel/conditions.ts';
import {
  type QuorumChange,
  quorumBroadcasts,
  sendToQuorum,
} from '../../shared/quorum/broadcast.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/cases.ts';
import {
  maybeLost,
  mayTakeLonger,
  retransmits,
  rotationBalanced,
  sameReplies,
} from '../../shared/quorum/conditions.ts';

/** Proposes a thrifty version of each broadcast that needs only a quorum of replies. */
function* proposeThriftyQuorums(program: Program): Iterable<PassProposal<QuorumChange>> {
  for (const { role, channel, change } of quorumBroadcasts(program)) {
    const { quorumSize, members, rotationColumn } = change;
    yield {
      at: role.name,
      change,
      after: sendToQuorum(program, role.name, change),
      summary: `sends \`${channel.name}\` to ${quorumSize} of ${members} members, round-robin by \`${channel.columns[rotationColumn]?.name}\`, and to all after a retransmission`,
    };
  }
}

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 3, threshold: 1, ...parts });

const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({ tail: 'invariant everywhere: heard(_, x), store(s) => copy@s(x)' }),
      role: 'front',
      condition: 'unwatched',
    },
    { program: program({ flags: 'reliable' }), role: 'front', condition: 'may-be-lost' },
    { program: program({ again: '' }), role: 'front', condition: 'told-again' },
    {
      program: program({
        front: 'each@c(s, x) :~ got(s, x), client(c)',
        tail: 'channel each(s: store, x: int): front -> client',
      }),
      role: 'front',
      condition: 'answers-alike',
    },
  ],
};

/**
 * Thrifty quorums: where a program waits for f + 1 of 2f + 1 replies, it sends the request to only
 * f + 1 members, chosen round-robin. After a retransmission it sends to all for a while (ADR 13).
 *
 *     before   copy@s(x) :~ asked(x), store(s)
 *     after    copy@s(x) :~ asked(x), store(s), (ordinal(s) + (x % 3 + x / 3)) % 3 < 2
 *
 * Every history is a history of the original in which the other messages were lost. This needs no
 * argument about quorums, because the clauses that count replies are unchanged. Liveness is only
 * tested by simulation, so the pass is used on request.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs the message to be sent to every member.
 * - `may-be-lost`: a reliable channel, on which every member eventually gets the message, or an
 *   `eventually` property, which may rely on that.
 * - `told-again`: a sender that never retransmits, and would wait forever for a stopped member.
 * - `answers-alike`: a client that sees each reply, as in `each@c(s, x) :~ got(s, x)`.
 */
export const askQuorum: PassRule = passRule({
  name: 'normalize/ask-quorum',
  cites: [],
  taken: 'on-request',
  theorem:
    'to a member outside the quorum the message appears lost; retransmissions go to all members, so a stopped member does not block a command',
  choose: proposeThriftyQuorums,
  where: [unwatched, maybeLost, retransmits, rotationBalanced, mayTakeLonger, sameReplies],
  witness: () => ({ kind: 'none' }),
  // No counterexample: `takes-turns` and `may-take-longer` are cost conditions.
  examples,
});
