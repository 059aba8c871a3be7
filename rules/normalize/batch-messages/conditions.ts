/** The side condition specific to `normalize/batch-messages`. */

import { duplicateInsensitive } from '../../../src/analysis/delivery.ts';
import type { PassCondition } from '../../../src/rewrite/rule.ts';
import { type ClauseChange, changedChannel } from '../../shared/channel/change.ts';
import { requireFinding } from '../../shared/channel/conditions.ts';

/**
 * The reader is insensitive to duplicates. A message contained in two batches that arrive in the
 * same tick becomes one fact, so a reader that counts arrivals would miss one.
 */
export const duplicatesHarmless: PassCondition<ClauseChange> = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const found = duplicateInsensitive(match.before, channel, 'same-incarnation');
    return requireFinding(found, `a duplicate \`${channel.name}\` message has no effect`);
  },
};
