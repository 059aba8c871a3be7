/** The refinement rule `relay`. */

import type { Clause } from '../../src/ir/clause.ts';
import { channelNamed } from '../../src/ir/schema.ts';
import { no } from '../../src/prove/condition-result.ts';
import { encodeClause } from '../../src/prove/encode/clause.ts';
import { functional as functionalObligation } from '../../src/prove/lemmas/non-interference.ts';
import { externalInputs } from '../../src/rewrite/component-view.ts';
import { type Forward, scanOf } from '../../src/rewrite/language.ts';
import {
  type Condition,
  type DraftClause,
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../src/rewrite/rule.ts';
import { isRead, keepsOrder, noDependencies, redirectable } from '../shared/conditions.ts';
import { forwardClause, isForwarding } from '../shared/cut.ts';
import { boundedRelay } from './model.ts';

/**
 * Proposes to leave a relay for every channel that clients send, and to move all clauses behind it.
 */
function* relayCuts(site: Site): Iterable<Proposal> {
  const fixed = externalInputs(site.view);
  if (fixed.length === 0) return;
  const forwards: Forward[] = [];
  const stay: DraftClause[] = [];
  for (const name of fixed) {
    const channel = channelNamed(site.view.program, name);
    if (channel === undefined) continue;
    const columns = channel.columns.map((column) => column.name);
    const below = scanOf(name, columns);
    const forward = site.forwardOf({
      body: below,
      columns,
      relays: name,
      hint: `${name}Relayed`,
      role: site.view.component.role,
    });
    forwards.push(forward);
    stay.push(forwardClause(forward, { below }));
  }
  if (site.clauses.every((clause) => isForwarding(site, clause))) return;
  yield {
    kind: 'decouple',
    stay,
    move: site.clauses,
    relayed: fixed,
    forwards,
    summary: `relays ${fixed.map((name) => `\`${name}\``).join(', ')} and does everything else behind the relay`,
  };
}

/**
 * Only relay clauses stay, they forward their input unchanged, and the moved component reads it.
 */
const relayLemma: Condition = {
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

const program = (flags: string): string => `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  ok@c(x) :~ put(c, x)
  no@c(x) :~ get(c, x), !seen(x)
}
channel put(c: client, x: int): client -> server ${flags}
channel get(c: client, x: int): client -> server
channel ok(x: int): server -> client
channel no(x: int): server -> client
`;

const examples: Examples = {
  fires: [{ program: program(''), role: 'server' }],
  rejects: [{ program: program('ordered'), role: 'server', condition: 'keeps-order' }],
};

/**
 * Leaves only a relay of client messages at a member's address and moves all other clauses behind
 * it. Clients cannot be redirected, but the relay can, so this rule enables later cuts and
 * partitioning.
 *
 *     before   ok@c(x) :~ put(c, x)
 *
 *     stays    putRelayed@me(c, x) :~ put(c, x)
 *     moves    ok@c(x) :~ putRelayed(c, x)
 *
 * Soundness: an unordered channel may delay a message arbitrarily, and the relay only adds to that
 * delay (docs/theory.md#addresses).
 *
 * The conditions exclude these counterexamples:
 *
 * - `relay`: if one reader of the channel stayed in front of the relay, a client could see the
 *   effect of a message on one side and its absence on the other.
 * - `keeps-order`: relayed messages overtake each other, so `put(2)` could be processed before
 *   `put(1)` although `put` is `ordered`.
 */
export const relay: RefinementRule = refinement({
  name: 'relay',
  cites: [1],
  theorem:
    'a relayed message arrives as it would have after a longer delay on an unordered channel',
  choose: relayCuts,
  where: [redirectable, keepsOrder, relayLemma],
  bounded: boundedRelay,
  // Conditions without a rejected example: the rule relays every channel that clients send and
  // moves all readers, so `redirectable` and `relay` hold by construction.
  examples,
});
