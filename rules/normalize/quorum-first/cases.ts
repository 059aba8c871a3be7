/** Examples and counterexamples for `normalize/quorum-first`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/cases.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 2, threshold: 0, ...parts });

export const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({
        store: 'relation has(x: int)  has(x) :- copy(x)  persist has',
        tail: 'invariant kept now: copy(x) => has(x)',
      }),
      role: 'front',
      condition: 'unwatched',
    },
    { program: program({ flags: 'ordered' }), role: 'front', condition: 'keeps-order' },
    { program: program({ flags: 'reliable' }), role: 'front', condition: 'may-be-lost' },
    { program: program({ again: '' }), role: 'front', condition: 'told-again' },
  ],
};
