/** All mutants of whole-program passes. Each is a pass without one of its conditions. */

import { aggregationMutants } from './aggregation.ts';
import { askQuorumMutants } from './ask-quorum.ts';
import { counterexampleMutants } from './counterexamples.ts';
import { type PassMutant, serverAndStore } from './mutant.ts';
import { quorumFirstMutants } from './quorum-first.ts';
import { splitMessageMutants } from './split-message.ts';
import { takeOnceMutants } from './take-once.ts';

const counting = 'init total(0)  total(n + 1) :+ total(n), copy(_)  total(n) :+ total(n), !copy(_)';
const wanted = 'static wanted(x: int) { (2) }';
const twins = (first: string, second: string, tail = ''): string => `
role client external
role server {
  ${first} relation a(x: int)
  ${second} relation b(x: int)
  a(x) :- put(_, x)
  persist a
  b(x) :- put(_, x)
  persist b
  ok@c(x) :~ get(c), a(x)
  sure@c(x) :~ ${second === '' ? 'b(x)' : 'stable b(x)'}, client(c)
}
channel put(c: client, x: int): client -> server reliable
channel get(c: client): client -> server reliable
channel ok(x: int): server -> client
channel sure(x: int): server -> client
${tail}
`;

export const passMutants: readonly PassMutant[] = [
  {
    rule: 'normalize/share-definitions',
    without: 'unwatched',
    program: twins('', '', 'invariant put: b(x) => put(_, x)'),
    commands: [],
    outcome: 'no program',
  },
  {
    rule: 'normalize/share-definitions',
    without: 'kept-alike',
    program: twins('', 'durable'),
    commands: [],
    outcome: 'no program',
  },
  {
    rule: 'normalize/push-selection',
    without: 'unwatched',
    program: serverAndStore({
      server: 'relation late(x: int)  late(x) :+ put(_, x)  copy@n(x) :~ put(_, x), store(n)',
      store: 'big@c(x) :~ copy(x), x > 1, client(c)',
      // Only the invariant observes the difference.
      tail: 'invariant told: late(x) => copy(x)',
    }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-selection',
    without: 'read-as-present',
    program: serverAndStore({
      server: 'copy@n(x) :~ put(_, x), store(n)',
      store:
        'init held(7)  held(x) :+ held(x), !copy(1)  big@c(x) :~ copy(x), x > 1, client(c)  small@c(x) :~ ask(c), held(x)',
      flags: 'reliable ordered',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-selection',
    without: 'sender-decides',
    program: serverAndStore({
      server: 'copy@n(min<x>) :~ get(_), seen(x), store(n)',
      store: 'big@c(x) :~ copy(x), x > 1, client(c)',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-selection',
    without: 'every-reader-asks',
    program: serverAndStore({
      server: 'copy@n(x) :~ put(_, x), store(n)',
      store: 'big@c(x) :~ copy(x), x > 1, client(c)  small@c(x) :~ copy(x), x < 2, client(c)',
    }),
    commands: ['put(0, 1)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-semi-join',
    without: 'unwatched',
    program: serverAndStore({
      server: 'relation late(x: int)  late(x) :+ put(_, x)  copy@n(x) :~ put(_, x), store(n)',
      store: `${wanted}  big@c(x) :~ copy(x), wanted(x), client(c)`,
      // Only the invariant observes the difference.
      tail: 'invariant told: late(x) => copy(x)',
    }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-semi-join',
    without: 'read-as-present',
    program: serverAndStore({
      server: 'copy@n(x) :~ put(_, x), store(n)',
      store: `${wanted}  init held(7)  held(x) :+ held(x), !copy(1)  big@c(x) :~ copy(x), wanted(x), client(c)  small@c(x) :~ ask(c), held(x)`,
      flags: 'reliable ordered',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-semi-join',
    without: 'sender-decides',
    program: serverAndStore({
      server: 'copy@n(min<x>) :~ get(_), seen(x), store(n)',
      store: `${wanted}  big@c(x) :~ copy(x), wanted(x), client(c)`,
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-semi-join',
    without: 'every-reader-asks',
    program: serverAndStore({
      server: 'copy@n(x) :~ put(_, x), store(n)',
      store: `${wanted}  big@c(x) :~ copy(x), wanted(x), client(c)  small@c(x) :~ copy(x), x < 2, client(c)`,
    }),
    commands: ['put(0, 1)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-projection',
    without: 'unwatched',
    program: serverAndStore({
      copy: 'x: int, y: int',
      server: 'copy@n(x, y) :~ put(_, x), y = x * 2, store(n)',
      store: 'got@c(x) :~ copy(x, _), client(c)',
      tail: 'invariant twice: copy(x, y) => y == x * 2',
    }),
    commands: [],
    outcome: 'no program',
  },
  {
    rule: 'normalize/push-projection',
    without: 'not-routed',
    program: serverAndStore({
      copy: 'x: int, y: int',
      flags: 'reliable by (y)',
      of: 'parts 2',
      server: 'copy@n(x, y) :~ put(_, x), y = x * 2, store(n)',
      store: 'got@c(x) :~ copy(x, _), client(c)',
      tail: '',
    }).replace(
      'ask(c: client): client -> store reliable',
      'ask(c: client): client -> store reliable by (c)',
    ),
    commands: [],
    outcome: 'no program',
  },
  {
    rule: 'normalize/push-projection',
    without: 'keeps-groups',
    program: serverAndStore({
      copy: 'x: int, n: int',
      server: 'copy@n(x, count<y>) :~ get(_), seen(x), y = x, store(n)',
      store: 'got@c(n) :~ copy(_, n), client(c)',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/push-projection',
    without: 'keeps-order',
    program: serverAndStore({
      copy: 'y: int, x: int',
      flags: 'reliable ordered',
      server:
        'static all(y: int) { (1), (2) }  copy@n(y, x) :~ get(_), all(y), x = y % 2, store(n)',
      store:
        'got@c(x) :~ copy(_, x), client(c)  small@c(x) :~ copy(_, x), !held(_), client(c)  held(x) :+ copy(_, x)  persist held',
    }),
    commands: ['get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/push-projection',
    without: 'one-message-each',
    program: serverAndStore({
      copy: 'x: int, y: int',
      server: 'copy@n(0, x) :~ seen(x), store(n)',
      store: 'got@c(x) :~ copy(x, _), client(c)',
    }),
    commands: ['put(0, 1)', 'put(0, 2)'],
    outcome: 'stalls',
  },
  ...splitMessageMutants,
  ...takeOnceMutants,
  ...aggregationMutants,
  {
    rule: 'normalize/send-once',
    without: 'nothing-lost',
    program: serverAndStore({
      of: 'of server',
      flags: 'lossy',
      server: 'copy@me(x) :~ get(_), seen(x)',
      store: 'held(x) :- copy(x)  persist held  big@c(x) :~ held(x), client(c)',
    }),
    commands: ['put(0, 1)', 'get(0)', 'get(0)'],
    scope: { losses: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'normalize/send-once',
    without: 'restarts-together',
    program: serverAndStore({
      server: 'copy@n(x) :~ get(_), seen(x), store(n)',
      store:
        'held(x) :- copy(x)  persist held  got@c(x) :~ held(x), client(c)  small@c(0) :~ ask(c), !held(_)',
    }),
    commands: ['put(0, 1)', 'get(0)', 'ask(0)', 'get(0)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because:
      'the checker lets a crash lose any message sent to the member, including repetitions; the condition is stricter',
  },
  {
    rule: 'normalize/send-once',
    without: 'plain-columns',
    program: serverAndStore({
      of: 'of server',
      copy: 'x: max<int>',
      server: 'copy@me(x) :~ get(_), seen(x)',
      store: 'held(x) :- copy(x)  persist held  big@c(x) :~ held(x), client(c)',
    }),
    commands: [],
    outcome: 'as it was',
  },
  {
    rule: 'normalize/send-once',
    without: 'repeats-harmless',
    program: serverAndStore({
      of: 'of server',
      server: 'copy@me(x) :~ get(_), seen(x)',
      store: `${counting}  big@c(n) :~ total(n), client(c)`,
    }),
    commands: ['put(0, 1)', 'get(0)', 'get(0)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/send-once',
    without: 'repeats-harmless',
    // The original must deliver the second `note`, because that channel loses nothing.
    program: serverAndStore({
      of: 'of server',
      server: 'copy@me(x) :~ get(_), seen(x)',
      store: 'held(x) :- copy(x)  persist held  note@s(x) :~ copy(x), sink(s)',
      tail: `role sink { said@c(x) :~ note(x), client(c) }
        channel note(x: int): store -> sink duplicating
        channel said(x: int): sink -> client reliable bag`,
    }),
    commands: ['put(0, 1)', 'get(0)', 'get(0)'],
    outcome: 'stalls',
  },
  ...counterexampleMutants,
  ...askQuorumMutants,
  ...quorumFirstMutants,
];
