/**
 * Finds predicates that the readers of a channel apply to its messages, and adds them to its
 * senders.
 */

import { mapClauses } from '../../../src/ir/edit.ts';
import { type Expression, variablesOf } from '../../../src/ir/expression.ts';
import { conjunction, distinctExpressions, sameExpression } from '../../../src/ir/predicate.ts';
import { printExpression } from '../../../src/ir/print/expression.ts';
import type { Program } from '../../../src/ir/program.ts';
import type { PassProposal } from '../../../src/rewrite/rule.ts';
import type { FilterChange } from '../../shared/channel/change.ts';
import { type ChannelUse, internalChannels, sends } from '../../shared/channel/channel-use.ts';
import { predicatesOnMessage, withSendGuard } from '../../shared/channel/predicates.ts';

/** Only messages that satisfy a predicate are sent. */
export interface Selection extends FilterChange {
  /** A Boolean expression over the channel's column names. */
  readonly predicate: Expression;
}

/** The maximum number of predicates tried per channel when the readers share none syntactically. */
const GUESSES_MAX = 4;

/**
 * Proposes the conjunction of the predicates that all readers share. If they share none, proposes
 * individual predicates, which the solver may still prove to be implied by every reader.
 */
export function* proposeSelections(program: Program): Iterable<PassProposal<Selection>> {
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
