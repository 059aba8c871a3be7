/** The side conditions specific to `normalize/quorum-first`. */

import { defined } from '../../../src/base/assert.ts';
import { atomOf } from '../../../src/ir/clause.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { no, yes } from '../../../src/prove/condition-result.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import type { PassCondition } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import { obligation } from '../../../src/smt/obligation.ts';
import { changedChannel } from '../../shared/channel/channel-use.ts';
import { wholeRoleView } from '../../shared/channel/encoding.ts';
import { bodyHolds, member } from '../../shared/cut-lemma.ts';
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
    if (watching === undefined) return yes(`no single-tick invariant refers to \`${name}\``);
    return no(`the invariant \`${watching.name}\` refers to \`${name}\``);
  },
};

/** The generated clauses either process or defer every arriving message. */
export const takenOrHeld: PassCondition<Deferral> = {
  name: 'taken-or-held',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const role = defined(roleNamed(match.after, channel.to), 'the receiver is a role');
    const { taken, held } = match.change;
    const view = wholeRoleView(match.after, role);
    const [atOnce, later] = [taken, held].map((id) => {
      const clause = defined(
        role.clauses.find((each) => each.id === id),
        'the rewrite adds this clause',
      );
      return encodeClause(view, clause, () => []);
    });
    const [one, other] = [
      defined(atOnce, 'both clauses are encoded'),
      defined(later, 'both clauses are encoded'),
    ];
    const arrived = one.body.map(({ relation, args }) => member(relation.name, args));
    const claim = `every arriving \`${channel.name}\` message is processed or deferred`;
    const named = { rule: 'normalize/quorum-first', lemma: 'taken-or-held', show: [] };
    const goal = smt.and([
      smt.iff(smt.and(arrived), smt.or([bodyHolds(one), bodyHolds(other)])),
      smt.equalAll(one.head.args, other.head.args),
    ]);
    const lemma = obligation({ ...named, kind: 'instance', title: claim, hypotheses: [], goal });
    return { kind: 'ask', claim, obligations: [lemma] };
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
    if (after.includes(null)) return yes('deferred messages may be obsolete');
    // The threshold is halfway between only the quorum replying and all members replying.
    if (sum(after.map((each) => each ?? 0)) <= (before * (1 + quorumSize / members)) / 2) {
      return yes(`\`${channel.name}\` is obsolete after the delay`);
    }
    return no(`\`${channel.name}\` is still answered after the delay`);
  },
};
