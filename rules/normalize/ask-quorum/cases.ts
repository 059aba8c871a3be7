/** Examples and counterexamples for `normalize/ask-quorum`. */

import type { Examples } from '../../../src/rewrite/rule.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/cases.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 3, least: 1, ...parts });

export const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({ tail: 'invariant everywhere: heard(_, x), store(s) => copy@s(x)' }),
      role: 'front',
      condition: 'unwatched',
    },
    { program: program({ flags: 'reliable' }), role: 'front', condition: 'may-be-lost' },
    { program: program({ again: '' }), role: 'front', condition: 'told-again' },
    {
      program: program({
        front: 'each@c(s, x) :~ got(s, x), client(c)',
        tail: 'channel each(s: store, x: int): front -> client',
      }),
      role: 'front',
      condition: 'answers-alike',
    },
  ],
};
