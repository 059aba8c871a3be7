/** The side conditions under which messages of one kind may have a channel of their own. */

import { invariant } from '../../../src/base/assert.ts';
import { atomOf, type Clause, presentAtoms } from '../../../src/ir/clause.ts';
import type { Expression } from '../../../src/ir/expression.ts';
import { showAtoms } from '../../../src/prove/encode/relational.ts';
import { readsOf } from '../../../src/rewrite/part.ts';
import type { ProgramChange } from '../../../src/rewrite/program-change.ts';
import type { ProgramCondition, ProgramMatch } from '../../../src/rewrite/rule.ts';
import type { Obligation } from '../../../src/smt/obligation.ts';
import { type Place, wholeRole } from '../../shared/channel/channel-use.ts';
import { usedBefore } from '../../shared/channel/conditions.ts';
import {
  also,
  changed,
  encoded,
  roleAfter,
  withoutWildcards,
} from '../../shared/channel/lemmas.ts';
import { asRead, selected } from '../../shared/channel/select.ts';
import { no, yes } from '../../shared/conditions.ts';
import { sameBindings } from '../../shared/cut-lemma.ts';
import { kindWatched, negation } from './split.ts';

function splitOf({ change }: ProgramMatch): Extract<ProgramChange, { kind: 'split' }> {
  invariant(change.kind === 'split', 'a condition of kinds of messages');
  return change;
}

/** `invariant told: put(_, x) => entry(_, x)` is about messages of either kind, and none is both any more. */
export const watchedByKind: ProgramCondition = {
  name: 'unwatched',
  holds: (match) => {
    const { channel } = usedBefore(match);
    const { isApart } = splitOf(match);
    const watching = match.before.invariants.find(({ body, conclusion }) =>
      [...body, ...conclusion].some((literal) => {
        const atom = atomOf(literal);
        return atom !== null && kindWatched(atom, channel, isApart) === 'open';
      }),
    );
    if (watching === undefined) return yes('no invariant speaks of both kinds at once');
    return no(`the invariant \`${watching.name}\` speaks of \`${channel.name}\` of either kind`);
  },
};

/** `both@c(x) :~ entry(k, x), k < 2` takes messages of two kinds, and would get those of one. */
export const takesOneKind: ProgramCondition = {
  name: 'takes-one-kind',
  holds: (match) => {
    const { channel, readers } = usedBefore(match);
    const { apart, isApart } = splitOf(match);
    return {
      kind: 'ask',
      claim: `every clause that reads \`${channel.name}\` takes messages of one kind`,
      obligations: readers.flatMap(({ role, clause }) => {
        const isOfApart = readsOf(changed(match.after, clause)).includes(apart);
        const kind = isOfApart ? isApart : negation(isApart);
        const reader = withoutWildcards(clause, channel);
        const view = wholeRole(match.before, role);
        return presentAtoms(reader, channel.name).map((atom) =>
          sameBindings([view, reader], [view, also(reader, asRead(atom, channel, kind))], {
            rule: 'normalize/split-message',
            lemma: 'takes-one-kind',
            title: `${clause.id} takes of \`${channel.name}\` what it is still sent`,
            show: showAtoms(encoded(match.before, role, reader).body, ''),
          }),
        );
      }),
    };
  },
};

/** Each message leaves by the channel of its kind, and by no other. */
export const sentByKind: ProgramCondition = {
  name: 'sent-by-kind',
  holds: (match) => {
    const { channel, senders } = usedBefore(match);
    const { apart, isApart } = splitOf(match);
    return {
      kind: 'ask',
      claim: 'each message leaves by the channel of its kind',
      obligations: senders.flatMap((sender) => [
        leavesBy(match, sender, { name: channel.name, kind: negation(isApart) }),
        leavesBy(match, sender, { name: apart, kind: isApart }),
      ]),
    };
  },
};

/** What the clause sent of the kind, it sends by the channel; if nothing does any more, it never sent one. */
function leavesBy(
  match: ProgramMatch,
  { role, clause }: Place,
  { name, kind }: { readonly name: string; readonly kind: Expression },
): Obligation {
  const { channel } = usedBefore(match);
  const before = wholeRole(match.before, role);
  const after = wholeRole(match.after, roleAfter(match, role));
  const now = after.role.clauses.find(
    ({ id, head }) => head.relation === name && (id === clause.id || id === `${clause.id}Apart`),
  );
  const only = (of: Expression): Clause => also(clause, selected(clause, channel, of));
  const named = {
    rule: 'normalize/split-message',
    lemma: 'sent-by-kind',
    title: `${clause.id} sends by \`${name}\` the messages of its kind`,
    show: showAtoms(encoded(match.before, role, clause).body, ''),
  };
  return now === undefined
    ? sameBindings([before, clause], [before, only(negation(kind))], named)
    : sameBindings([before, only(kind)], [after, now], named);
}
