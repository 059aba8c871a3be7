/** The side condition that is specific to `relay`. */

import type { Clause } from '../../src/ir/clause.ts';
import { encodeClause } from '../../src/prove/encode/clause.ts';
import { functional as functionalObligation } from '../../src/prove/lemmas/non-interference.ts';
import type { Condition } from '../../src/rewrite/rule.ts';
import { isRead, no, noDependencies } from '../shared/conditions.ts';

/**
 * Only relay clauses stay, they forward their input unchanged, and the moved component reads it.
 */
export const relayLemma: Condition = {
  name: 'relay',
  holds: ({ stay, move, proposal }) => {
    const relayed = proposal.kind === 'decouple' ? proposal.relayed : [];
    const front = stay.component.clauses.filter(
      (clause) => clause.written !== 'clause' || !isRelay(clause),
    );
    const [stray] = front;
    if (stray !== undefined) return no(`\`${stray.id}\` stays in front of the relay`);
    const unread = relayed.find((name) => !isRead(move, name));
    if (unread !== undefined) return no(`nothing behind the relay reads \`${unread}\``);
    return {
      kind: 'ask',
      claim: 'a relay forwards each fact unchanged, and every reader is behind it',
      obligations: stay.component.clauses.map((clause) =>
        functionalObligation('relay', encodeClause(stay, clause, noDependencies)),
      ),
    };
  },
};

/** Checks whether the clause sends the columns of a single atom unchanged and unconditionally. */
function isRelay(clause: Clause): boolean {
  const [only] = clause.body;
  return (
    clause.kind === 'send' &&
    clause.body.length === 1 &&
    only?.kind === 'atom' &&
    only.atom.args.length === clause.head.args.length &&
    clause.head.args.every((arg, index) => {
      const read = only.atom.args[index];
      return (
        arg.kind === 'plain' &&
        arg.value.kind === 'variable' &&
        read?.kind === 'variable' &&
        read.name === arg.value.name
      );
    })
  );
}
