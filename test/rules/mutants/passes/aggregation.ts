/** Mutants of `normalize/push-aggregation` and `normalize/push-total`. */

import { type PassMutant, serverAndStore } from './mutant.ts';

const all = 'static some(x: int) { (1), (2) }  copy@n(x) :~ get(_), some(x), store(n)';
const largest = 'total(max<x>) :- copy(x)  got@c(n) :~ total(n), client(c)';
const adding = {
  copy: 'x: int, k: int',
  server: `static all(x: int, k: int) { (1, 1), (2, 2), (3, 1) }
    copy@n(x, k) :~ get(_), all(x, k), store(n)`,
  store: `relation added(x: int, k: int)
    added(sum<x>, k) :- copy(x, k)  got@c(x) :~ added(x, _), client(c)`,
};

export const aggregationMutants: readonly PassMutant[] = [
  {
    rule: 'normalize/push-aggregation',
    without: 'unwatched',
    program: serverAndStore({
      server: `relation late(x: int)  late(x) :+ get(_), some(x)  ${all}`,
      store: largest,
      // Only the invariant observes the difference.
      tail: 'invariant told: late(x) => copy(x)',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'read-as-present',
    program: serverAndStore({
      server: all,
      store: `${largest}  init held(7)  held(x) :+ held(x), !copy(1)  small@c(0) :~ !held(_), client(c)`,
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'sent-together',
    program: serverAndStore({
      server: `relation now(x: int)  relation gone(x: int)
        now(x) :- put(_, x)  gone(2) :- get(_)  now(x) :+ now(x), !gone(x)  copy@n(x) :~ now(x), store(n)`,
      store: largest,
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'as it was',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'nothing-lost',
    program: serverAndStore({ flags: 'lossy', server: all, store: largest }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    scope: { losses: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'not-routed',
    program: serverAndStore({
      flags: 'reliable by (x)',
      of: 'parts 2',
      server: all,
      store: largest,
    }).replace(
      'ask(c: client): client -> store reliable',
      'ask(c: client): client -> store reliable by (c)',
    ),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'keeps-order',
    program: serverAndStore({
      copy: 'x: int, k: int',
      flags: 'reliable ordered',
      server:
        'static all(x: int, k: int) { (1, 1), (2, 2), (3, 1) }  copy@n(x, k) :~ get(_), all(x, k), store(n)',
      store: `relation top(x: int, k: int)  top(max<x>, k) :- copy(x, k)  held(x) :- top(x, _)  persist held
        got@c(x) :~ held(x), client(c)  small@c(0) :~ held(2), !held(1), !held(3), client(c)`,
    }),
    commands: ['get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'repeats-harmless',
    program: serverAndStore({ server: 'copy@n(x) :~ get(_), seen(x), store(n)', store: largest }),
    commands: ['put(0, 1)', 'get(0)', 'put(0, 2)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'repeats-harmless',
    // A second clause sends a part of the group.
    program: serverAndStore({ server: `${all}  copy@n(1) :~ put(_, _), store(n)`, store: largest }),
    commands: ['put(0, 1)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-aggregation',
    without: 'best-is-enough',
    program: serverAndStore({
      server: all,
      store: `${largest}  held(x) :- copy(x)  persist held  big@c(x) :~ held(x), client(c)`,
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-total',
    without: 'unwatched',
    // Only the invariant observes the difference.
    program: serverAndStore({ ...adding, tail: 'invariant small: copy(x, _) => x < 4' }),
    commands: ['get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-total',
    without: 'nothing-lost',
    program: serverAndStore({ ...adding, flags: 'lossy' }),
    commands: ['get(0)'],
    scope: { losses: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-total',
    without: 'not-routed',
    program: serverAndStore({ ...adding, flags: 'reliable by (x)', of: 'parts 2' })
      .replace('(3, 1)', '(2, 1)')
      .replace(
        'ask(c: client): client -> store reliable',
        'ask(c: client): client -> store reliable by (c)',
      ),
    commands: ['get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-total',
    without: 'keeps-order',
    program: serverAndStore({
      ...adding,
      flags: 'reliable ordered',
      store: `${adding.store}  held(x) :- added(x, _)  persist held  small@c(0) :~ held(2), !held(1), !held(4), client(c)`,
    }),
    commands: ['get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-total',
    without: 'group-says-all',
    program: serverAndStore({
      ...adding,
      server: 'copy@n(x, 0) :~ get(_), seen(x), store(n)',
      store: `${adding.store}  small@c(0) :~ added(1, k), added(3, k), client(c)`,
    }),
    commands: ['put(0, 1)', 'get(0)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
];
