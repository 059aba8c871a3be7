/** The side conditions specific to `normalize/split-message`. */

import { atomOf, type Clause, presentAtoms, readsOf } from '../../../src/language/ir/clause.ts';
import { withCondition } from '../../../src/language/ir/edit.ts';
import type { Expression } from '../../../src/language/ir/expression.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { showAtoms } from '../../../src/proof/prove/encode/relational.ts';
import type { Obligation } from '../../../src/proof/smt/obligation.ts';
import type { LocatedClause } from '../../shared/channel/channel-use.ts';
import { changedChannel } from '../../shared/channel/channel-use.ts';
import {
  clauseAfter,
  encodeInRole,
  roleAfter,
  sameBindings,
  wholeRoleView,
  withoutWildcards,
} from '../../shared/channel/encoding.ts';
import { predicateAtReader, predicateAtSender } from '../../shared/channel/predicates.ts';
import { type ChannelSplit, kindWatched, negation } from './match.ts';

/**
 * Each atom of an invariant is about one kind of message. `put(_, x) => entry(_, x)` is about both,
 * and neither channel has both after the split.
 */
export const watchedByKind: PassCondition<ChannelSplit> = {
  name: 'unwatched',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const { isApart } = match.change;
    const watching = match.before.invariants.find(({ body, conclusion }) =>
      [...body, ...conclusion].some((literal) => {
        const atom = atomOf(literal);
        return atom !== null && kindWatched(atom, channel, isApart) === 'open';
      }),
    );
    if (watching === undefined) return yes();
    return no(
      `the invariant \`${watching.name}\` refers to \`${channel.name}\` messages of both kinds`,
    );
  },
};

/**
 * Each reader uses one kind of message. `both@c(x) :~ entry(k, x), k < 2` would get only one of the
 * two.
 */
export const takesOneKind: PassCondition<ChannelSplit> = {
  name: 'takes-one-kind',
  holds: (match) => {
    const { channel, readers } = changedChannel(match);
    const { apart, isApart } = match.change;
    return {
      kind: 'ask',
      obligations: readers.flatMap(({ role, clause }) => {
        const isOfApart = readsOf(clauseAfter(match.after, clause)).includes(apart);
        const kind = isOfApart ? isApart : negation(isApart);
        const reader = withoutWildcards(clause, channel);
        const view = wholeRoleView(match.before, role);
        return presentAtoms(reader, channel.name).map((atom) =>
          sameBindings(
            [view, reader],
            [view, withCondition(reader, predicateAtReader(atom, channel, kind))],
            {
              rule: 'normalize/split-message',
              lemma: 'takes-one-kind',
              title: `${clause.id} reads only one kind of \`${channel.name}\` message`,
              show: showAtoms(encodeInRole(match.before, role, reader).body, ''),
            },
          ),
        );
      }),
    };
  },
};

/** Each message is sent on the channel of its kind, and on no other. */
export const sentByKind: PassCondition<ChannelSplit> = {
  name: 'sent-by-kind',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const { apart, isApart } = match.change;
    return {
      kind: 'ask',
      obligations: senders.flatMap((sender) => [
        sentOnChannel(match, sender, { name: channel.name, kind: negation(isApart) }),
        sentOnChannel(match, sender, { name: apart, kind: isApart }),
      ]),
    };
  },
};

/**
 * The sender's messages of this kind now go on this channel. If no rewritten clause sends on it,
 * the original must never have sent this kind.
 */
function sentOnChannel(
  match: PassMatch<ChannelSplit>,
  { role, clause }: LocatedClause,
  { name, kind }: { readonly name: string; readonly kind: Expression },
): Obligation {
  const { channel } = changedChannel(match);
  const before = wholeRoleView(match.before, role);
  const after = wholeRoleView(match.after, roleAfter(match, role));
  const now = after.role.clauses.find(
    ({ id, head }) => head.relation === name && (id === clause.id || id === `${clause.id}Apart`),
  );
  const only = (of: Expression): Clause =>
    withCondition(clause, predicateAtSender(clause, channel, of));
  const named = {
    rule: 'normalize/split-message',
    lemma: 'sent-by-kind',
    title: `${clause.id} sends on \`${name}\` exactly the messages of that kind`,
    show: showAtoms(encodeInRole(match.before, role, clause).body, ''),
  };
  return now === undefined
    ? sameBindings([before, clause], [before, only(negation(kind))], named)
    : sameBindings([before, only(kind)], [after, now], named);
}
