/** Example programs for `decouple/monotonic`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ keep = 'persist known', sent = 'x', also = '', flags = '' }): string => `
role client external
role server {
  relation known(x: int)
  relation asked(c: client)
  known(x) :- put(_, x)
  ${keep}
  asked(c) :- ask(c)
  persist asked
  stored@c(x) :~ put(c, x)
  told@c(${sent}) :~ asked(c), known(x)
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> server
channel drop(c: client, x: int): client -> server
channel stored(x: int): server -> client
channel told(x: int): server -> client ${flags}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ keep: 'persist known(x) until drop(_, x)' }),
      role: 'server',
      condition: 'inputs-last',
    },
    {
      program: program({ sent: 'count<x>' }),
      role: 'server',
      condition: 'monotonic(move)',
    },
    {
      program: program({ also: 'told@c(0) :~ ask(c)', flags: 'ordered' }),
      role: 'server',
      condition: 'keeps-order',
    },
    {
      program: program({ also: 'told@c(x) :~ put(c, x)', flags: 'bag' }),
      role: 'server',
      condition: 'said-in-one-place',
    },
    { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
  ],
};
