/** The side conditions specific to `normalize/broadcast-tree`. */

import { membersOf } from '../../../src/language/ir/size.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { changedChannel, changedSender } from '../../shared/channel/channel-use.ts';
import type { TreeChange } from './match.ts';

/**
 * With fewer receivers, numbering the ticks costs the root as much as the messages that it saves.
 */
const RECEIVERS_MIN = 9;

/** The channel is lossy. A crash can stop the member when only some branches have forwarded. */
export const lostWithBranch: PassCondition<TreeChange> = {
  name: 'may-be-lost',
  holds: (match) => {
    const { name, flags } = changedChannel(match).channel;
    if (flags.lossy) return yes();
    return no(`\`${name}\` is reliable, but a crash loses the messages in transit to a branch`);
  },
};

/**
 * No other clause of the role sends on the channel. Its messages would overtake those in the tree,
 * and a message that both clauses send in one tick would arrive twice.
 */
export const soleSender: PassCondition<TreeChange> = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const sender = changedSender(match);
    const other = senders.find(
      ({ role, clause }) => role === sender.role && clause !== sender.clause,
    );
    if (other === undefined) return yes();
    return no(`\`${other.clause.id}\` also sends \`${channel.name}\`, bypassing the tree`);
  },
};

/**
 * Cost condition: there are many receivers, and partitioning by a key may not be possible. Every
 * message passes through every branch, so partitioning is cheaper where it applies.
 */
export const worthATree: PassCondition<TreeChange> = {
  name: 'worth-a-tree',
  holds: (match) => {
    const { name, to, flags } = changedChannel(match).channel;
    const { role, clause } = changedSender(match);
    if (match.facts.rate(role.name, clause.id) === null) return yes();
    if (membersOf(match.before, to) < RECEIVERS_MIN)
      return no(`\`${name}\` has fewer than ${RECEIVERS_MIN} receivers`);
    if (flags.ordered || !flags.duplicating) return yes();
    return no(`\`${name}\` is unordered, so partitioning its messages by a key is cheaper`);
  },
};
