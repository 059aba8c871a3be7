/** Side conditions shared by the passes that send a broadcast to only some of its receivers. */

import { defined } from '../../../src/base/assert.ts';
import { eventualProperties } from '../../../src/language/ir/schema.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { type ChannelChange, changedChannel } from '../channel/channel-use.ts';
import type { QuorumChange } from './broadcast.ts';

/** The largest share of messages that may have the same value in the rotation column. */
const SHARE_MAX = 0.5;

/**
 * The channel may lose and duplicate messages. To a member outside the quorum, the message appears
 * lost; on a reliable channel, `held(x) :- copy(x)` would eventually hold at every member. During
 * the fallback a message may also arrive twice.
 *
 * An eventual property may rely on losses coming to an end, which these do not.
 */
export const maybeLost: PassCondition<ChannelChange> = {
  name: 'may-be-lost',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const [property] = eventualProperties(match.before);
    if (property !== undefined) {
      return no(
        `the eventual property \`${property.name}\` may need every \`${channel.name}\` to arrive`,
      );
    }
    if (channel.flags.lossy && channel.flags.duplicating) {
      return yes();
    }
    return no(`\`${channel.name}\` is not both lossy and duplicating`);
  },
};

/**
 * A timer makes the sender retransmit. Otherwise a command waits forever if a member of its
 * quorum has stopped. Client retries do not help, because they select the same quorum.
 */
export const retransmits: PassCondition<QuorumChange> = {
  name: 'told-again',
  holds: (match) => {
    const { channel, retransmission } = match.change;
    if (retransmission !== null) return yes();
    return no(`no timer retransmits \`${channel}\` if a member of the quorum has stopped`);
  },
};

/**
 * Clients get the same replies in simulations of both programs. This is tested and not proved: no
 * syntactic check shows that clients cannot observe an individual member's reply.
 */
export const sameReplies: PassCondition<unknown> = {
  name: 'answers-alike',
  holds: ({ before, after, facts }) => {
    if (facts.difference === null) return no('not shown: both programs must be simulated');
    const difference = facts.difference(before, after);
    if (difference !== null) return no(difference);
    return yes();
  },
};

/** Cost condition: the rotation column varies enough to balance load across the members. */
export const rotationBalanced: PassCondition<QuorumChange> = {
  name: 'takes-turns',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const { rotationColumn } = match.change;
    const name = defined(channel.columns[rotationColumn], 'the rotation column exists').name;
    const share = match.facts.topValueShare(channel.name, rotationColumn);
    if (share === null || share <= SHARE_MAX) return yes();
    return no(`\`${name}\` has the same value in too many messages to balance load`);
  },
};

/**
 * Cost condition: the objective is not latency. Waiting for two replies out of two takes longer
 * than waiting for two out of three.
 */
export const mayTakeLonger: PassCondition<unknown> = {
  name: 'may-take-longer',
  holds: ({ facts }) =>
    facts.optimizesLatency
      ? no('a command would wait for the slowest member of the quorum')
      : yes(),
};
