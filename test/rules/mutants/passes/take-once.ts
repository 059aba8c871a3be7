/** `normalize/take-once` without each of its conditions. */
import { type PassMutant, serverAndStore } from './mutant.ts';

const rule = 'normalize/take-once';
const copy = 'k: int, x: int';
const others = 'big@c(x) :~ copy(_, x), client(c)';

export const takeOnceMutants: readonly PassMutant[] = [
  {
    rule,
    without: 'unwatched',
    program: serverAndStore({
      copy,
      server: 'copy@n(x, x) :~ put(_, x), store(n)  copy@n(x, x) :~ get(_), seen(x), store(n)',
      store: `held(k) :- copy(k, _)  persist held(k) until total(t), k < t  total(max<k>) :- held(k)  ${others}`,
      tail: 'invariant heard now: copy(k, _) => held(k)',
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'get(0)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'plain-columns',
    program: serverAndStore({
      copy: 'k: max<int>, x: int',
      server: 'copy@n(x, x) :~ put(_, x), store(n)',
      store: `relation most(k: max<int>)  most(k) :- copy(k, _)  persist most  small@c(x) :~ ask(c), most(k), copy(_, x)  ${others}`,
    }),
    commands: ['put(0, 1)', 'put(0, 2)', 'ask(0)'],
    outcome: 'refines',
    because:
      'merging a value again changes nothing; the condition exists because lemmas treat columns as plain values',
  },
  {
    rule,
    without: 'repeats-harmless',
    program: serverAndStore({
      copy,
      server: 'copy@n(1, x) :~ put(_, x), store(n)',
      store: `held(k) :- copy(k, _)  persist held(_) until ask(_)  small@c(k) :~ ask(c), held(k)  got@c(0) :~ ask(c), !held(_)  ${others}`,
    }),
    commands: ['put(0, 1)', 'ask(0)', 'put(0, 2)', 'ask(1)'],
    outcome: 'violated',
  },
];
