/** The refinement rule `alias`. */

import {
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../src/optimizer/rewrite/rule.ts';
import {
  keepsOrder,
  lateSendsMayBeLost,
  redirectable,
  stayIndependent,
} from '../shared/conditions.ts';
import {
  moveFunctional,
  oneDelivery,
  repeatsHarmless,
  startsAtSharedChannel,
  tailCuts,
} from '../shared/functional.ts';

/**
 * Moves the functional tail of a clause to its own process, although other clauses read the same
 * channel. The staying component receives each message and forwards it under a second name, the
 * alias.
 *
 *     before   seen(x) :- put(_, x)
 *              copy@n(x) :~ put(_, x), store(n)
 *
 *     stays    seen(x) :- put(_, x)
 *              copyForward@me(x) :~ put(_, x)
 *     moves    copy@n(x) :~ copyForward(x), store(n)
 *
 * Soundness: as for `decouple/functional`, a late forward looks like a late message. The forward
 * leaves after the tick that processed the input, so the staying clauses have already seen the
 * input when its effect becomes visible.
 *
 * The conditions exclude these counterexamples:
 *
 * - `one-delivery`: suppose that `o@c(x) :~ in(x)` moved and got its own delivery of `in`, while
 *   `s(x) :+ in(x)` and `neg@c(x) :~ q(x), !s(x)` stayed. A client could receive `o(1)` and then
 *   `neg(1)`.
 * - `functional(move)`: a tail with negation or a join depends on which facts share a tick.
 * - `keeps-order`: forwards overtake each other, which would reorder an `ordered` channel.
 * - `repeats-harmless`: two forwarded facts could each send a message that one tick sent once.
 * - `may-be-lost`: if the member crashes with a forward in flight, clients see the other outputs of
 *   the tick but never the moved message.
 */
export const alias: RefinementRule = refinement({
  name: 'alias',
  cites: [1],
  theorem:
    'the staying component processes a message before it forwards it, so the moved component sends its outputs after anything that could reveal the absence of that message (technical report, A.3)',
  choose: aliasCuts,
  where: [
    redirectable,
    stayIndependent,
    oneDelivery,
    moveFunctional,
    keepsOrder,
    repeatsHarmless,
    lateSendsMayBeLost,
  ],
  keepsBatches: true,
  witness: () => ({ kind: 'tail' }),
  // Conditions without a rejected example: the moved clause only reads a new forward and sends, so
  // `redirectable`, `independent(stay, move)` and `one-delivery` hold by construction.
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    rejects: [
      { program: program({ type: 'max<int>' }), role: 'server', condition: 'functional(move)' },
      {
        program: program({ also: 'copy@n(x) :~ get(_, x), store(n), x > 0', flags: 'ordered' }),
        role: 'server',
        condition: 'keeps-order',
      },
      {
        program: program({ work: 'put(_, y), x = hash(y)', flags: 'lossy' }),
        role: 'server',
        condition: 'repeats-harmless',
      },
      {
        program: program({ flags: 'reliable' }),
        role: 'server',
        condition: 'may-be-lost',
      },
    ],
  },
});

/** Proposes the tails that start at a channel that another clause reads too. */
function aliasCuts(site: Site): Iterable<Proposal> {
  return tailCuts(site, (clause, tail) => startsAtSharedChannel(site, clause, tail));
}

/** The example program. The options introduce the counterexamples. */
function program({ work = 'put(c, x)', also = '', flags = '', type = 'int' }): string {
  return `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  no@c(x) :~ get(c, x), !seen(x)
  copy@n(x) :~ ${work}, store(n)
  ${also}
}
role store[2] {
  relation total(n: int)
  init total(0)
  total(n + 1) :+ total(n), copy(_)
  total(n) :+ total(n), !copy(_)
  sum@c(n) :~ ask(c), total(n)
}
channel put(c: client, x: int): client -> server
channel get(c: client, x: int): client -> server
channel ask(c: client): client -> store
channel no(x: int): server -> client
channel sum(n: int): store -> client
channel copy(x: ${type}): server -> store ${flags}
`;
}
