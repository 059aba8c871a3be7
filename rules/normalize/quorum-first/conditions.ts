/** The side conditions specific to `normalize/quorum-first`. */

import { atomOf } from '../../../src/language/ir/clause.ts';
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
      ({ scope, body, conclusion }) =>
        scope === 'now' &&
        [...body, ...conclusion].some((literal) => atomOf(literal)?.relation === name),
    );
    if (watching === undefined) return yes();
    return no(`the invariant \`${watching.name}\` refers to \`${name}\``);
  },
};

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0);
}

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
    if (sum(after.map((each) => each ?? 0)) <= (before * (1 + quorumSize / members)) / 2) {
      return yes();
    }
    return no(`\`${channel.name}\` is still answered after the delay`);
  },
};
