/** The side conditions of `normalize/send-once`. */

import { hasLattice } from '../../../src/language/analysis/clause-shape.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/language/analysis/delivery.ts';
import { recoverable } from '../../../src/language/analysis/recoverability.ts';
import { baseRole } from '../../../src/language/ir/schema.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { changedChannel } from '../../shared/channel/channel-use.ts';
import { requireFinding } from '../../shared/channel/conditions.ts';
import { repeatsUnanswered } from '../../shared/repeats.ts';
import type { SendOnce } from './match.ts';

/** The average number of times that a message must be sent for recording it to pay. */
const REPETITIONS_MIN = 2;

/** The channel is reliable. On a lossy channel, the repetitions act as retransmissions. */
export const nothingLost: PassCondition<SendOnce> = {
  name: 'nothing-lost',
  holds: (match) => {
    const { channel } = changedChannel(match);
    if (!channel.flags.lossy) return yes();
    return no(`\`${channel.name}\` is lossy, so the repeated messages act as retransmissions`);
  },
};

/** The reader is insensitive to duplicates, and does not answer them. */
export const repeatsHarmless: PassCondition<SendOnce> = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { before } = match;
    const { channel } = changedChannel(match);
    // `restarts-together` ensures that no duplicate reaches a reader that restarted after the first
    // copy.
    const found = duplicateInsensitive(before, channel, 'same-incarnation');
    if (found.kind !== 'holds') return requireFinding(found);
    return repeatsUnanswered(changedChannel(match));
  },
};

/**
 * The sender restarts whenever the reader does. A restarted reader has lost what it received, and a
 * sender that kept running would never resend it. Components of one member restart together
 * (docs/correctness.md#faults), except that a fully durable component may restart alone and lose
 * the messages in transit to it.
 */
export const restartsTogether: PassCondition<SendOnce> = {
  name: 'restarts-together',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const own = baseRole(match.before, channel.to);
    const outside = senders.find(
      ({ role, clause }) =>
        baseRole(match.before, role.name) !== own || clause.head.destination?.kind !== 'me',
    );
    if (outside !== undefined) {
      return no(
        `\`${channel.to}\` may restart and lose the \`${channel.name}\` messages it received, and \`${outside.role.name}\` would not send it again`,
      );
    }
    if (recoverable(componentOfRole(match.before, channel.to)).kind === 'holds') {
      return no(
        `\`${channel.to}\` may restart alone and lose a \`${channel.name}\` message in transit`,
      );
    }
    return yes();
  },
};

/** The channel has no lattice column, which would record the merge of the sent values. */
export const plainColumns: PassCondition<SendOnce> = {
  name: 'plain-columns',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const merging = senders.some(({ role }) =>
      hasLattice(componentOfRole(match.before, role.name), channel.name),
    );
    if (!merging) return yes();
    return no(`\`${channel.name}\` merges its facts in a lattice column`);
  },
};

/** Cost condition: messages repeat often enough to pay for recording each as a fact. */
export const repeatsOften: PassCondition<SendOnce> = {
  name: 'repeats-often',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const repeated = match.facts.repetitions(channel.name);
    if (repeated === null || repeated >= REPETITIONS_MIN) return yes();
    return no(`\`${channel.name}\` messages may not repeat often enough`);
  },
};
