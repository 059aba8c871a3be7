/** The side conditions of `normalize/push-selection` that the solver proves. */

import { presentAtoms } from '../../../src/ir/clause.ts';
import { withCondition } from '../../../src/ir/edit.ts';
import { showAtoms } from '../../../src/prove/encode/relational.ts';
import type { PassCondition } from '../../../src/rewrite/rule.ts';
import { changedChannel } from '../../shared/channel/change.ts';
import {
  clauseAfter,
  encodeInRole,
  wholeRoleView,
  withoutWildcards,
} from '../../shared/channel/encoding.ts';
import { predicateAtReader, predicateAtSender } from '../../shared/channel/predicates.ts';
import { sameBindings } from '../../shared/cut-lemma.ts';
import type { Selection } from './match.ts';

/** Every reader's body implies the predicate, so no reader uses a message that is dropped. */
export const readersImplyPredicate: PassCondition<Selection> = {
  name: 'every-reader-asks',
  holds: (match) => {
    const { channel, readers } = changedChannel(match);
    const { predicate } = match.change;
    return {
      kind: 'ask',
      claim: `every clause that reads \`${channel.name}\` implies the predicate`,
      obligations: readers.flatMap(({ role, clause }) => {
        const reader = withoutWildcards(clause, channel);
        return presentAtoms(reader, channel.name).map((atom) =>
          sameBindings(
            [wholeRoleView(match.before, role), reader],
            [
              wholeRoleView(match.before, role),
              withCondition(reader, predicateAtReader(atom, channel, predicate)),
            ],
            {
              rule: 'normalize/push-selection',
              lemma: 'every-reader-asks',
              title: `${clause.id} uses only the \`${channel.name}\` messages that are still sent`,
              show: showAtoms(encodeInRole(match.before, role, reader).body, ''),
            },
          ),
        );
      }),
    };
  },
};

/** Each rewritten sender drops exactly the messages that fail the predicate. */
export const sendersFilterExactly: PassCondition<Selection> = {
  name: 'sends-what-is-asked',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const { predicate } = match.change;
    return {
      kind: 'ask',
      claim: 'exactly the original messages that satisfy the predicate are sent',
      obligations: senders.map(({ role, clause }) => {
        const view = wholeRoleView(match.before, role);
        const expected = withCondition(clause, predicateAtSender(clause, channel, predicate));
        return sameBindings([view, expected], [view, clauseAfter(match.after, clause)], {
          rule: 'normalize/push-selection',
          lemma: 'sends-what-is-asked',
          title: `${clause.id} sends exactly its original messages that satisfy the predicate`,
          show: [],
        });
      }),
    };
  },
};
