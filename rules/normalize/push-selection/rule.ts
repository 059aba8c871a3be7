/** The whole-program pass `normalize/push-selection`. */

import { presentAtoms } from '../../../src/language/ir/clause.ts';
import { mapClauses, withCondition } from '../../../src/language/ir/edit.ts';
import { type Expression, variablesOf } from '../../../src/language/ir/expression.ts';
import {
  conjunction,
  distinctExpressions,
  sameExpression,
} from '../../../src/language/ir/predicate.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import {
  type Examples,
  type PassCondition,
  type PassProposal,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import { showAtoms } from '../../../src/proof/prove/encode/relational.ts';
import {
  type ChannelUse,
  changedChannel,
  type FilterChange,
  internalChannels,
  sends,
} from '../../shared/channel/channel-use.ts';
import { readAsPresent, senderDecides, unwatched } from '../../shared/channel/conditions.ts';
import {
  encodeInRole,
  sameBindings,
  wholeRoleView,
  withoutWildcards,
} from '../../shared/channel/encoding.ts';
import {
  predicateAtReader,
  predicatesOnMessage,
  withSendGuard,
} from '../../shared/channel/predicates.ts';

/** Only messages that satisfy a predicate are sent. */
interface Selection extends FilterChange {
  /** A Boolean expression over the channel's column names. */
  readonly predicate: Expression;
}

/** The maximum number of predicates tried per channel when the readers share none syntactically. */
const GUESSES_MAX = 4;

/**
 * Proposes the conjunction of the predicates that all readers share. If they share none, proposes
 * individual predicates, which the solver may still prove to be implied by every reader.
 */
function* proposeSelections(program: Program): Iterable<PassProposal<Selection>> {
  for (const use of internalChannels(program)) {
    const perReader = use.readers.flatMap(({ clause, atoms }) =>
      atoms.map((atom) => predicatesOnMessage(clause, atom, use.channel)),
    );
    const common = perReader.reduce((shared, each) =>
      shared.filter((one) => each.some((other) => sameExpression(one, other))),
    );
    const guesses = distinctExpressions(perReader.flat()).slice(0, GUESSES_MAX);
    const candidates = common.length > 0 ? [conjunction(distinctExpressions(common))] : guesses;
    for (const predicate of candidates) {
      const proposal = selection(program, use, predicate);
      if (proposal !== null) yield proposal;
    }
  }
}

/** Returns null if every sender already tests the predicate. */
function selection(
  program: Program,
  { channel, senders }: ChannelUse,
  predicate: Expression,
): PassProposal<Selection> | null {
  const after = mapClauses(program, (clause) =>
    sends(clause, channel.name) ? withSendGuard(clause, channel, predicate) : clause,
  );
  const [first] = senders;
  const unchanged = after.roles.every((role, at) => role === program.roles[at]);
  if (unchanged || first === undefined) return null;
  return {
    at: first.role.name,
    change: { channel: channel.name, predicate, testedColumns: variablesOf(predicate) },
    after,
    summary: `sends \`${channel.name}\` only if \`${printExpression(predicate)}\`, as its readers require`,
  };
}

/** Every reader's body implies the predicate, so no reader uses a message that is dropped. */
const readersImplyPredicate: PassCondition<Selection> = {
  name: 'every-reader-asks',
  holds: (match) => {
    const { channel, readers } = changedChannel(match);
    const { predicate } = match.change;
    return {
      kind: 'ask',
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

const program = ({
  copy = 'copy@n(c, x) :~ put(c, x), store(n)',
  reads = 'big@c(x) :~ copy(c, x), x > 1',
  also = '',
  invariant = '',
}): string => `
role client external
role server {
  ${copy}
}
role store {
  relation many(n: int)
  ${reads}
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> store
channel copy(c: client, x: int): server -> store
channel big(x: int): store -> client
${invariant}
`;

const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ invariant: 'invariant told: put(_, x) => copy(_, x)' }),
      role: 'server',
      condition: 'unwatched',
    },
    {
      program: program({ also: 'big@c(0) :~ ask(c), !copy(_, 2)' }),
      role: 'server',
      condition: 'read-as-present',
    },
    {
      program: program({ copy: 'copy@n(c, max<x>) :~ put(c, x), store(n)' }),
      role: 'server',
      condition: 'sender-decides',
    },
    {
      program: program({ also: 'big@c(0) :~ copy(c, x), x < 1' }),
      role: 'server',
      condition: 'every-reader-asks',
    },
  ],
};

/**
 * Predicate pushdown across a channel: a condition that every reader applies is also applied by the
 * senders, so that useless messages are never sent.
 *
 *     reader   big@c(x) :~ copy(c, x), x > 1
 *     before   copy@n(c, x) :~ put(c, x), store(n)
 *     after    copy@n(c, x) :~ put(c, x), store(n), x > 1
 *
 * A message that no clause uses has the effect of an empty tick. So a history without the message
 * is a history of the original in which it arrives in a tick of its own.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a dropped message, such as `put(_, x) => copy(_, x)`.
 * - `read-as-present`: a reader that observes one by negation, `!copy(_, _)`.
 * - `sender-decides`: an aggregating sender, `copy@n(k, count<x>)`, whose body has no value to
 *   test.
 * - `every-reader-asks`: a second reader that uses the messages with `x < 1`.
 */
export const pushSelection: PassRule = passRule({
  name: 'normalize/push-selection',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a message that no clause uses has the effect of an empty tick, so a history without it is a history in which it arrives in a tick of its own',
  choose: proposeSelections,
  where: [unwatched, readAsPresent, senderDecides, readersImplyPredicate],
  witness: ({ change: { channel, predicate } }) => ({
    kind: 'mapping',
    channel,
    images: [{ channel, where: [predicate] }],
  }),
  examples,
});
