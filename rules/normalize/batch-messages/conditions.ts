/** The side conditions that only `normalize/batch-messages` has. */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/language/analysis/delivery.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import type { Finding } from '../../../src/language/analysis/finding.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { type ConditionResult, no, yes } from '../../../src/proof/prove/condition-result.ts';
import {
  type ChannelChange,
  type ClauseChange,
  changedChannel,
  changedSender,
} from '../../shared/channel/channel-use.ts';

/**
 * The clause is triggered by an event, so it sends its whole result in one tick. A clause over
 * state alone, such as `copy@n(x) :~ seen(x), ..`, sends only new facts. With a `max` in its head,
 * it would resend a smaller `x` when a larger one is deleted.
 */
export const sentTogether: PassCondition<ClauseChange> = {
  name: 'sent-together',
  holds: (match) => {
    const { role, clause } = changedSender(match);
    if (eventClause(componentOfRole(match.before, role.name), clause)) {
      return yes();
    }
    return no(`\`${clause.id}\` has no triggering event, so it sends only newly derived facts`);
  },
};

/**
 * The channel is reliable. Otherwise, losing one combined message would lose all that it replaces.
 */
export const channelReliable: PassCondition<ChannelChange> = {
  name: 'nothing-lost',
  holds: (match) => {
    const { channel } = changedChannel(match);
    if (!channel.flags.lossy) return yes();
    return no(`\`${channel.name}\` may lose the one message that replaces several`);
  },
};

/**
 * The reader is insensitive to duplicates. A message contained in two batches that arrive in the
 * same tick becomes one fact, so a reader that counts arrivals would miss one.
 */
export const duplicatesHarmless: PassCondition<ClauseChange> = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const found = duplicateInsensitive(match.before, channel, 'same-incarnation');
    return requireFinding(found);
  },
};

/** Converts the result of a static analysis. An undecided result counts as a rejection. */
function requireFinding(found: Finding): ConditionResult {
  switch (found.kind) {
    case 'holds':
      return yes();
    case 'fails':
      return no([...new Set(found.reasons.map((each) => each.text))].join('; '));
    case 'open':
      return no(found.questions.map((each) => `not shown: ${each.text}`).join('; '));
  }
}
