/** `normalize/quorum-first` without each of its conditions. */
import { type QuorumExample, quorumExample } from '../../../../rules/shared/quorum/cases.ts';
import type { PassMutant } from './mutant.ts';

const has = 'channel has(x: int): store -> client';

const rule = 'normalize/quorum-first';

const example = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 2, threshold: 0, ...parts });

export const quorumFirstMutants: readonly PassMutant[] = [
  {
    rule,
    without: 'unwatched',
    program: example({
      store: 'relation kept(x: int)  kept(x) :- copy(x)  persist kept',
      tail: 'invariant kept now: copy(x) => kept(x)',
    }),
    commands: ['put(1)'],
    outcome: 'violated',
  },
  {
    rule,
    without: 'keeps-order',
    program: example({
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
    program: example({ flags: 'reliable', store: 'has@c(x) :~ copy(x), client(c)', tail: has }),
    commands: ['put(1)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because:
      'the checker lets a crash lose any message sent to the member, including deferred ones; the condition is stricter',
  },
  {
    rule,
    without: 'told-again',
    program: example({ again: '' }),
    commands: ['put(1)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because: 'a deferred message is processed eventually; the condition only limits the delay',
  },
];
