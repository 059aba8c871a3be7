/** The refinement rule `decouple/functional`. */

import {
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import {
  keepsOrder,
  lateSendsMayBeLost,
  redirectable,
  stayIndependent,
} from '../../shared/conditions.ts';
import {
  moveFunctional,
  oneDelivery,
  repeatsHarmless,
  startsAtSharedChannel,
  tailCuts,
} from '../../shared/functional.ts';

/**
 * Moves the functional tail of a sending clause, such as a broadcast or a signature, to its own
 * process. A tail is functional if it computes each message from one input fact and static data.
 *
 *     before   copy@n(x) :~ put(_, x), store(n)
 *
 *     stays    copyForward@me(x) :~ put(_, x)
 *     moves    copy@n(x) :~ copyForward(x), store(n)
 *
 * Soundness: delaying or reordering the forwards only delays or reorders messages, which the
 * network may do anyway. The moved component has no state. A forward leaves after the tick that
 * processed the input, so the staying clauses have already seen that input.
 *
 * The conditions exclude these counterexamples:
 *
 * - `functional(move)`: with negation, `done@c(x) :~ vote(x), !stop(x)` could answer before `stop`
 *   arrives. With a join of two facts, their forwards need not arrive in the same tick.
 * - `keeps-order`: forwards overtake each other, which would reorder an `ordered` channel.
 * - `repeats-harmless`: `v@d(x) :~ r(x, _)` sends one message for `r(1, a)` and `r(1, b)` in one
 *   tick, but two if the facts are forwarded separately.
 * - `may-be-lost`: if the member crashes with a forward in flight, clients see the other outputs of
 *   the tick but never the moved message.
 */
export const decoupleFunctional: RefinementRule = refinement({
  name: 'decouple/functional',
  cites: [1],
  theorem:
    'under every schedule, a functional component behind a forward sends what the original sends when those messages are delayed by the latency of the forward (technical report, A.3)',
  choose: functionalCuts,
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

/**
 * Proposes the tails that start at a derived relation, or at a channel that no other clause reads.
 */
function functionalCuts(site: Site): Iterable<Proposal> {
  return tailCuts(site, (clause, tail) => !startsAtSharedChannel(site, clause, tail));
}

/** The example program. The options introduce the counterexamples. */
function program({ work = 'put(c, x)', also = '', flags = '', type = 'int' }): string {
  return `
role client external
role server {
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
channel sum(n: int): store -> client
channel copy(x: ${type}): server -> store ${flags}
`;
}
