/** `normalize/quorum-first` without each of its conditions. */
import { type QuorumExample, quorumExample } from '../../../rules/shared/quorum/quorum-example.ts';
import type { PlantedProgramRule } from './sending.ts';

const has = 'channel has(x: int): store -> client';

const rule = 'normalize/quorum-first';

const asking = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 2, least: 0, ...parts });

export const plantedQuorumsFirst: readonly PlantedProgramRule[] = [
  {
    rule,
    without: 'unwatched',
    program: asking({
      store: 'relation kept(x: int)  kept(x) :- copy(x)  persist kept',
      tail: 'invariant kept now: copy(x) => kept(x)',
    }),
    commands: ['put(1)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'keeps-order',
    program: asking({
      again: 'asked(x) :- tick(), open(x), x > 9',
      flags: 'ordered',
      store:
        'relation kept(x: int)  kept(x) :- copy(x)  persist kept  has@c(x) :~ copy(x), x > 1, !kept(1), client(c)',
      tail: has,
    }),
    commands: ['put(1)', 'put(2)'],
    outcome: 'stalls',
  },
  {
    rule,
    without: 'may-be-lost',
    program: asking({ flags: 'reliable', store: 'has@c(x) :~ copy(x), client(c)', tail: has }),
    commands: ['put(1)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because:
      'after a crash the judge lets anything that was sent to the member be lost, what it holds back included; the rule asks for more',
  },
  {
    rule,
    without: 'stutter-insensitive',
    program: asking({
      store:
        'relation ticks(n: int)  init ticks(0)  ticks(n + 1) :+ ticks(n), n < 2  ticks(2) :+ ticks(2)  relation flip(n: int)  flip(0) :+ !flip(0)  has@c(n) :~ ask(c), ticks(n)',
      tail: `channel ask(c: client): client -> store\n${has}`,
    }),
    commands: ['put(1)', 'ask(0)'],
    outcome: 'refines',
    because:
      'how many ticks pass is open where ticks are counted; the rule asks as every split does',
  },
  {
    rule,
    without: 'told-again',
    program: asking({ again: '' }),
    commands: ['put(1)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because: 'a message that waits is taken in the end: it is about how long that takes',
  },
];
