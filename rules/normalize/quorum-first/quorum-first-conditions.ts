/** The side conditions under which members that a quorum doesn't need may take a message later. */

import { defined } from '../../../src/base/assert.ts';
import { atomOf } from '../../../src/ir/clause.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import type { ProgramCondition } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import { obligation } from '../../../src/smt/obligation.ts';
import { wholeRole } from '../../shared/channel/channel-use.ts';
import { usedBefore } from '../../shared/channel/conditions.ts';
import { no, yes } from '../../shared/conditions.ts';
import { bodyHolds, member } from '../../shared/cut-lemma.ts';
import { quorumOf } from '../../shared/quorum/quorum-conditions.ts';

/** An invariant that speaks of one tick may want a message and what was made of it: `invariant now: copy(x) => held(x)`. */
export const unwatchedArrival: ProgramCondition = {
  name: 'unwatched',
  holds: (match) => {
    const { name } = usedBefore(match).channel;
    const watching = match.before.invariants.find(
      ({ scope, body, conclusion }) =>
        scope === 'now' &&
        [...body, ...conclusion].some((literal) => atomOf(literal)?.relation === name),
    );
    if (watching === undefined) return yes(`no invariant says what comes of \`${name}\` at once`);
    return no(`the invariant \`${watching.name}\` speaks of \`${name}\``);
  },
};

/** Each message that comes is taken or waits. */
export const takenOrHeld: ProgramCondition = {
  name: 'taken-or-held',
  holds: (match) => {
    const { channel } = usedBefore(match);
    const role = defined(roleNamed(match.after, channel.to), 'somebody reads the channel');
    const { taken, held } = defined(quorumOf(match).late, 'some members take the message late');
    const view = wholeRole(match.after, role);
    const [atOnce, later] = [taken, held].map((id) => {
      const clause = defined(
        role.clauses.find((each) => each.id === id),
        'made with the rewrite',
      );
      return encodeClause(view, clause, () => []);
    });
    const [one, other] = [defined(atOnce, 'of two'), defined(later, 'of two')];
    const arrived = one.body.map(({ relation, args }) => member(relation.name, args));
    const claim = `each \`${channel.name}\` that comes is taken or waits`;
    const named = { rule: 'normalize/quorum-first', lemma: 'taken-or-held', show: [] };
    const goal = smt.and([
      smt.iff(smt.and(arrived), smt.or([bodyHolds(one), bodyHolds(other)])),
      smt.equalAll(one.head.args, other.head.args),
    ]);
    const asked = obligation({ ...named, kind: 'instance', title: claim, hypotheses: [], goal });
    return { kind: 'ask', claim, obligations: [asked] };
  },
};

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0);
}

/**
 * About cost, not about meaning: a member that still answers after a second has saved nothing. One that has heard meanwhile that
 * the command is over has nothing left to do.
 */
export const uselessLater: ProgramCondition = {
  name: 'useless-later',
  holds: (match) => {
    const { enough, members } = quorumOf(match);
    const { channel, readers } = usedBefore(match);
    const { rate, rateInTime } = match.facts;
    const answers = readers.filter(({ clause }) => clause.kind === 'send');
    const before = sum(answers.map(({ role, clause }) => rate(role.name, clause.id) ?? 1));
    const after = answers.map(({ role, clause }) => rateInTime(match.after, role.name, clause.id));
    if (after.includes(null)) return yes('what comes late may be of no use');
    // Half-way between those who are asked first and all.
    if (sum(after.map((each) => each ?? 0)) <= (before * (1 + enough / members)) / 2) {
      return yes(`\`${channel.name}\` is of no use after a second`);
    }
    return no(`\`${channel.name}\` is answered after a second, too`);
  },
};
