/** Example programs for `decouple/monotonic-parts`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ also = '', flags = '', invariant = '' }): string => `
role client external
role server {
  relation member(x: int)
  relation owner(x: int)
  member(x) :- put(_, x)
  persist member
  owner(x + 2) :- member(x), x < 3
  persist owner
  member(x + 2) :- owner(x), x < 5
  owns@c(x) :~ owner(x), client(c)
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client, x: int): client -> server
channel owns(x: int): server -> client ${flags}
channel told(x: int): server -> client
${invariant}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ also: 'told@c(x) :~ ask(c, x), member(x)' }),
      role: 'server',
      condition: 'meets-what-lasts',
    },
    {
      program: program({ also: 'told@c(x) :~ owner(x), !owner(4), client(c)' }),
      role: 'server',
      condition: 'monotonic(late)',
    },
    { program: program({ flags: 'ordered' }), role: 'server', condition: 'keeps-order' },
    {
      program: program({ also: 'owns@c(x) :~ put(c, x)', flags: 'bag' }),
      role: 'server',
      condition: 'said-in-one-place',
    },
    { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
    {
      program: program({ invariant: 'invariant owned: owner(x) => member(x - 2)' }),
      role: 'server',
      condition: 'unwatched',
    },
  ],
};
