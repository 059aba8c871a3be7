/** The side conditions specific to `normalize/quorum-first`. */

import { sum } from '../../../src/base/collections.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { changedChannel } from '../../shared/channel/channel-use.ts';
import type { Deferral } from './match.ts';

/**
 * No single-tick invariant mentions the channel. `invariant now: copy(x) => held(x)` requires the
 * message's effect in the tick of its arrival.
 */
export const unwatchedArrival: PassCondition<Deferral> = {
  name: 'unwatched',
  holds: (match) => {
    const { name } = changedChannel(match).channel;
    const watching = match.before.invariants.find(
      (invariant) => invariant.scope === 'now' && relationsIn(invariant).includes(name),
    );
    if (watching === undefined) return yes();
    return no(`the invariant \`${watching.name}\` refers to \`${name}\``);
  },
};

/**
 * Cost condition: deferred messages are mostly obsolete when they are processed. A member that
 * still replies after the delay has saved nothing.
 */
export const obsoleteWhenDue: PassCondition<Deferral> = {
  name: 'useless-later',
  holds: (match) => {
    const { quorumSize, members } = match.change;
    const { channel, readers } = changedChannel(match);
    const { rate, rateWithTimeouts: slowRate } = match.facts;
    const replies = readers.filter(({ clause }) => clause.kind === 'send');
    const before = sum(replies.map(({ role, clause }) => rate(role.name, clause.id) ?? 1));
    const after = replies.map(({ role, clause }) => slowRate(match.after, role.name, clause.id));
    if (after.includes(null)) return yes();
    // The threshold is halfway between only the quorum replying and all members replying.
    const threshold = (before * (1 + quorumSize / members)) / 2;
    if (sum(after.filter((replyRate) => replyRate !== null)) <= threshold) return yes();
    return no(`\`${channel.name}\` is still answered after the delay`);
  },
};
