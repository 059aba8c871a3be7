/** The refinement rule `relay`. */

import { quotedList } from '../../src/base/quoted.ts';
import { channelNamed } from '../../src/language/ir/schema.ts';
import { externalInputs } from '../../src/optimizer/rewrite/component-view.ts';
import { type Forward, scanOf } from '../../src/optimizer/rewrite/language.ts';
import {
  type DraftClause,
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../src/optimizer/rewrite/rule.ts';
import { keepsOrder, redirectable } from '../shared/conditions.ts';
import { forwardClause, isForwarding } from '../shared/cut.ts';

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
    summary: `relays ${quotedList(fixed)} and does everything else behind the relay`,
  };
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
 * delay.
 *
 * The conditions exclude these counterexamples:
 *
 * - `keeps-order`: relayed messages overtake each other, so `put(2)` could be processed before
 *   `put(1)` although `put` is `ordered`.
 */
export const relay: RefinementRule = refinement({
  name: 'relay',
  hidesFromClients: true,
  cites: [1],
  theorem:
    'a relayed message arrives as it would have after a longer delay on an unordered channel',
  choose: relayCuts,
  where: [redirectable, keepsOrder],
  keepsBatches: true,
  witness: () => ({ kind: 'relay' }),
  // `redirectable` has no rejected example: every channel that clients send is relayed.
  examples,
});
