/** `normalize/split-message` without each of its conditions. */
import { type PassMutant, serverAndStore } from './mutant.ts';

const rule = 'normalize/split-message';
const copy = 'k: int, x: int';
const first = 'copy@n(0, x) :~ put(_, x), store(n)';
const both = `${first}  copy@n(1, x) :~ get(_), seen(x), store(n)`;
const second = 'big@c(x) :~ copy(1, x), client(c)';

export const splitMessageMutants: readonly PassMutant[] = [
  {
    rule,
    without: 'unwatched',
    program: serverAndStore({
      copy,
      server: `relation late(x: int)  late(x) :+ put(_, x)  ${both}`,
      store: `got@c(x) :~ copy(0, x), client(c)  ${second}`,
      tail: 'invariant told: late(x) => copy(_, x)',
    }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'read-as-present',
    program: serverAndStore({
      copy,
      server: both,
      store: `static kind(k: int) { (0) }  init held(7)  held(x) :+ held(x), kind(k), !copy(k, _), k < 2
        small@c(x) :~ ask(c), held(x)  got@c(x) :~ copy(0, x), client(c)`,
    }),
    commands: ['put(0, 1)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'keeps-order',
    program: serverAndStore({
      copy,
      flags: 'reliable ordered',
      server: both,
      store: `held(x) :- copy(0, x)  persist held  small@c(0) :~ ask(c), !held(_)  ${second}`,
    }),
    commands: ['put(0, 1)', 'get(0)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'sender-decides',
    program: serverAndStore({
      copy,
      server:
        'pair(0, x) :- seen(x)  pair(1, x) :- seen(x)  copy@n(min<k>, x) :~ get(_), pair(k, x), store(n)',
      store: `got@c(x) :~ copy(0, x), client(c)  ${second}`,
    }),
    commands: ['put(0, 1)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'takes-one-kind',
    program: serverAndStore({
      copy,
      server: both,
      store: `got@c(x) :~ copy(0, x), client(c)  ${second}  small@c(x) :~ copy(k, x), k < 2, client(c)`,
    }),
    commands: ['put(0, 1)'],
    outcome: 'stalls',
  },
];
