/** `normalize/ask-quorum` without each of its conditions. */
import { type QuorumExample, quorumExample } from '../../../../rules/shared/quorum/cases.ts';
import type { PassMutant } from './mutant.ts';

const example = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 3, threshold: 1, ...parts });

export const askQuorumMutants: readonly PassMutant[] = [
  {
    rule: 'normalize/ask-quorum',
    without: 'unwatched',
    program: example({
      tail: 'invariant everywhere: heard(_, x), x > 1000, store(s) => copy@s(x)',
    }),
    commands: ['put(1001)'],
    outcome: 'violated',
  },
  {
    rule: 'normalize/ask-quorum',
    without: 'may-be-lost',
    program: example({
      flags: 'reliable',
      // The workload uses smaller ids, so the simulation for `answers-alike` misses this clause.
      store: 'has@c(me, x) :~ copy(x), x > 1000, client(c)',
      tail: 'channel has(s: store, x: int): store -> client reliable',
    }),
    commands: ['put(1001)'],
    outcome: 'stalls',
  },
  {
    rule: 'normalize/ask-quorum',
    without: 'told-again',
    program: example({ again: '' }),
    commands: ['put(1)'],
    scope: { crashes: 1 },
    outcome: 'as it was',
  },
  {
    rule: 'normalize/ask-quorum',
    without: 'answers-alike',
    program: example({
      front: 'each@c(s, x) :~ got(s, x), client(c)',
      tail: 'channel each(s: store, x: int): front -> client',
    }),
    commands: ['put(1)'],
    outcome: 'stalls',
  },
];
