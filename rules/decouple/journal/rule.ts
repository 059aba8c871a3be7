/** The refinement rule `decouple/journal`. */

import { eventRelations } from '../../../src/language/analysis/events.ts';
import { mayAddressSelf } from '../../../src/language/ir/clause.ts';
import { baseRole, channelNamed, roleNamed } from '../../../src/language/ir/schema.ts';
import {
  type Condition,
  type Examples,
  type RefinementRule,
  refinement,
} from '../../../src/optimizer/rewrite/rule.ts';
import { no, noBecauseOf, yes } from '../../../src/proof/prove/condition-result.ts';
import { mayBeLost, sidesOf } from '../../shared/batching/conditions.ts';
import { protocolWitness } from '../../shared/cut.ts';
import { crossingsOf, isRelation, journalCuts } from './match.ts';

/** All state of the moved clauses is on disk, so they can apply an entry after a restart. */
const allOnDisk: Condition = {
  name: 'all-on-disk',
  holds: (match) => {
    const { moved } = sidesOf(match);
    const lost = match.site.role.relations.find(
      ({ name, durable }) =>
        !durable && moved.some(({ kind, head }) => kind === 'next' && head.relation === name),
    );
    return lost === undefined
      ? yes()
      : no(`a crash would lose \`${lost.name}\`, but not the journal`);
  },
};

/** The moved clauses may send a message late and twice, also after a restart. */
const mayBeRepeated: Condition = {
  name: 'may-be-repeated',
  holds: (match) => {
    const { program, component } = match.site;
    for (const clause of sidesOf(match).moved) {
      const channel = clause.kind === 'send' && channelNamed(program, clause.head.relation);
      if (!channel) continue;
      const { name, flags, to } = channel;
      if (baseRole(program, to) === baseRole(program, component.role) && mayAddressSelf(clause)) {
        return no(
          `a crash loses \`${name}\` within the member, but the journal would send it again`,
        );
      }
      if (flags.ordered)
        return noBecauseOf(channel, 'ordered', `\`${name}\` is declared \`ordered\``);
      const isOutput = roleNamed(program, to)?.external === true;
      if (isOutput ? flags.bag : !flags.duplicating) {
        const reason = `a lost flush would send \`${name}\` twice`;
        return noBecauseOf(channel, isOutput ? 'bag' : 'duplicating', reason);
      }
    }
    return yes();
  },
};

/** Only events cause entries, so the staying component still settles. */
const entriesEnd: Condition = {
  name: 'entries-end',
  isConservative: true,
  holds: (match) => {
    const events = eventRelations(sidesOf(match).component);
    const stored = crossingsOf(match).find(
      ({ name, isTrigger }) => isTrigger && isRelation(match.site, name) && !events.has(name),
    );
    return stored === undefined
      ? yes()
      : no(`\`${stored.name}\` may hold forever, and would cause an entry in every tick`);
  },
};

const program = ({ sum = '', also = '' }): string => `
role client external
role server {
  durable relation seen(x: int)
  durable relation total(n: int)
  init total(0)
  accepted(x) :- put(_, x), !seen(x)
  seen(x) :+ put(_, x)
  persist seen
  known@c(x) :~ put(c, x), seen(x)
  total(n + x) :+ total(n), accepted(x)
  total(n) :+ total(n), !accepted(_)
  sum@c(n) :~ ask(c), total(n)
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> server
channel known(x: int): server -> client
channel sum(n: int): server -> client ${sum}
`;

const rejectedBy = (
  condition: string,
  changes: Parameters<typeof program>[0],
): Examples['rejects'][number] => ({ program: program(changes), role: 'server', condition });

/**
 * Moves a durable state machine away from the clauses that feed it, as a Raft server applies its log
 * to a store. Both sides keep a disk (ADR 30).
 *
 *     before   accepted(x) :- put(_, x), !seen(x)
 *              total(n + x) :+ total(n), accepted(x)
 *
 *     stays    accepted(x) :- put(_, x), !seen(x)
 *              writes the `accepted` facts of a tick to a journal, in the same flush as `seen`
 *     moves    applies one entry per tick, and counts it in the same flush as `total`;
 *              total(n + x) :+ total(n), acceptedTaken(x)
 *
 * Soundness: the moved clauses are a function of their disk and one entry, and do nothing without an
 * entry. Their disk and the rest of the journal together therefore stand for the original's disk, at
 * every moment and also after a crash. Their late outputs look like a slow network.
 *
 * The conditions exclude these counterexamples:
 *
 * - `all-on-disk`: after a restart, the remaining entries would be applied to volatile state
 *   that has started again from nothing.
 * - `may-be-lost`: a crash can lose an entry, and with it some outputs of a tick but not others.
 * - `may-be-repeated`: a crash can lose an entry's flush after its outputs, and it is applied again.
 * - `entries-end`: with `accepted(0) :- seen(_)`, the journal would grow without input.
 */
export const decoupleJournal: RefinementRule = refinement({
  name: 'decouple/journal',
  cites: [1],
  theorem:
    'the disk of a state machine and a journal of its remaining inputs determine the disk that the original has, because each is written atomically with its side of a tick (technical report, A.4, with a transactional outbox)',
  choose: journalCuts,
  where: [allOnDisk, mayBeLost, mayBeRepeated, entriesEnd],
  witness: protocolWitness,
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    rejects: [
      rejectedBy('all-on-disk', {
        also: 'last(n) :+ total(n), ask(_)  persist last  sum@c(n) :~ ask(c), last(n)',
      }),
      rejectedBy('may-be-lost', { sum: 'reliable' }),
      rejectedBy('may-be-repeated', { sum: 'bag' }),
      rejectedBy('entries-end', { also: 'accepted(0) :- seen(_)' }),
    ],
  },
});
