/** Restricts broadcasts to a quorum of their receivers. */

import type { Program } from '../../../src/ir/program.ts';
import type { PassProposal } from '../../../src/rewrite/rule.ts';
import {
  type QuorumChange,
  quorumBroadcasts,
  sendToQuorum,
} from '../../shared/quorum/broadcast.ts';

/** Proposes a thrifty version of each broadcast that needs only a quorum of replies. */
export function* proposeThriftyQuorums(program: Program): Iterable<PassProposal<QuorumChange>> {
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
