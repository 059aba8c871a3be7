/**
 * The example program of the quorum system passes. A majority of stores either accepts an order or
 * cancels it, and the invariant is that no order is both accepted and cancelled.
 */

import type { Examples } from '../../../../src/optimizer/rewrite/rule.ts';

export interface OrdersExample {
  /** Extra clauses for each role, and extra declarations. */
  readonly front?: string;
  readonly store?: string;
  readonly tail?: string;
  /** Extra conditions for a store to accept an order. */
  readonly takes?: string;
}

export function ordersExample({
  front = '',
  store = '',
  tail = '',
  takes = '',
}: OrdersExample): string {
  return `
role client external
role front {
  relation asked(x: int)
  relation open(x: int)
  relation heard(s: store, x: int)
  relation tally(n: int, x: int)
  relation done(x: int)
  relation refusing(s: store, x: int)
  relation refusals(n: int, x: int)
  relation begun(x: int)
  timer tick every 100
  asked(x) :- put(x)
  asked(x) :- tick(), open(x)
  open(x) :- asked(x)
  open(x) :+ open(x), !done(x)
  copy@s(x) :~ asked(x), store(s)
  heard(s, x) :- got(s, x)
  persist heard
  tally(count<s>, x) :- heard(s, x)
  done(x) :- tally(n, x), n > 1
  ok@c(x) :~ done(x), client(c)
  bar@s(x) :~ cancel(x), store(s)
  refusing(s, x) :- barred(s, x)
  persist refusing
  refusals(count<s>, x) :- refusing(s, x)
  begun(x) :- tooLate(x)
  persist begun
  off@c(x) :~ refusals(n, x), n > 1, !begun(x), client(c)
  ${front}
}
role store[3] {
  durable relation taken(x: int)
  durable relation refused(x: int)
  taken(x) :+ copy(x), !refused(x) ${takes}
  persist taken
  refused(x) :+ bar(x), !copy(x), !taken(x)
  persist refused
  got@f(me, x) :~ stable taken(x), front(f)
  got@f(me, x) :~ copy(x), stable taken(x), front(f)
  barred@f(me, x) :~ stable refused(x), front(f)
  tooLate@f(x) :~ bar(x), taken(x), front(f)
  ${store}
}
channel put(x: int): client -> front
channel cancel(x: int): client -> front
channel copy(x: int): front -> store
channel bar(x: int): front -> store
channel got(s: store, x: int): store -> front
channel barred(s: store, x: int): store -> front
channel tooLate(x: int): store -> front
channel ok(x: int): front -> client
channel off(x: int): front -> client
invariant notBoth: ok(x), off(x) => false
lemma gotKept now: ever got(me, x) => stable taken(x)
lemma barredKept now: ever barred(me, x) => stable refused(x)
lemma either now: taken(x), refused(x) => false
lemma oneAnswer: got(s, x), barred(s, x) => false
lemma placed: ok(x) => tally(n, x), n > 1
lemma calledOff: off(x) => refusals(n, x), n > 1
workload { issue put(id) to front until ok(id) }
${tail}
`;
}

/**
 * Each store accepts at most one order above 1000, which the workload never reaches. So at most one
 * such order is placed, but only because any two majorities intersect.
 */
const oneOrder: OrdersExample = {
  takes: ', !outbid(x)',
  store: `relation outbid(x: int)
  outbid(x) :- copy(x), taken(y), x > 1000, y > 1000
  outbid(x) :- copy(x), copy(y), x > 1000, y > x`,
  tail: `invariant onePlaced: ok(x), ok(y), x > 1000, y > 1000 => x == y
lemma oneTaken now: taken(x), taken(y), x > 1000, y > 1000 => x == y
lemma oneGot: got(s, x), got(s, y), x > 1000, y > 1000 => x == y`,
};

const counterexamples: Readonly<Record<string, OrdersExample>> = {
  'hidden-members': {
    front: 'named@c(s) :~ got(s, x), x > 1000, client(c)',
    tail: 'channel named(s: store): front -> client',
  },
  'only-majorities': {
    front: 'some@c(n) :~ refusals(n, _), client(c)',
    tail: 'channel some(n: int): front -> client',
  },
  'invariants-kept': oneOrder,
};

export const substitutionExamples: Examples = {
  fires: [{ program: ordersExample({}), role: 'front' }],
  rejects: Object.entries(counterexamples).map(([condition, parts]) => ({
    program: ordersExample(parts),
    role: 'front',
    condition,
  })),
};
