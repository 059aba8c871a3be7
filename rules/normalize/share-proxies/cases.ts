/** Examples and counterexamples for `normalize/share-proxies`. */

import type { Examples } from '../../../src/rewrite/rule.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/cases.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ fronts: 2, stores: 2, least: 0, ...parts });

export const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({ tail: 'invariant told: asked(x), x > 1000 => copy(x)' }),
      role: 'front',
      condition: 'unwatched',
    },
    {
      program: program({
        again: 'asked(x) :- tick(), open(x), x < 1000',
        flags: 'ordered',
        front: `relation begun()  begun() :+ put(1000)  persist begun
  relation due(x: int)  due(1001) :- put(1000), !begun()  due(1003) :+ due(1001)  asked(x) :- due(x)`,
        store:
          'relation had(x: int)  had(x) :+ copy(x)  persist had  late@c(1) :~ copy(1001), had(1003), client(c)',
        tail: 'channel late(x: int): store -> client',
      }),
      role: 'front',
      condition: 'keeps-order',
    },
    {
      program: program({
        again: 'asked(x) :- tick(), open(x), x < 1000',
        flags: 'reliable',
        store: 'has@c(x) :~ copy(x), client(c)',
        tail: 'channel has(x: int): store -> client reliable',
      }),
      role: 'front',
      condition: 'may-be-lost',
    },
    { program: program({ again: '' }), role: 'front', condition: 'told-again' },
  ],
};
