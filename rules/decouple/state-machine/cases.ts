/** Example programs for `decouple/state-machine`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ total = '', sum = '', more = '' }): string => `
role client external
role server {
  relation accepted(x: int)
  ${total} relation total(n: int)
  init total(0)
  accepted(x) :- put(_, x), x > 0
  stored@c(x) :~ put(c, x), accepted(x)
  total(n + x) :+ total(n), accepted(x)
  total(n) :+ total(n), !accepted(_)
  sum@c(n) :~ ask(c), total(n)
  ${more}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> server
channel stored(x: int): server -> client
channel sum(n: int): server -> client ${sum}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    { program: program({ total: 'durable' }), role: 'server', condition: 'nothing-on-disk' },
    { program: program({ sum: 'reliable' }), role: 'server', condition: 'may-be-lost' },
    {
      program: program({
        more: 'durable relation seen(x: int)  seen(x) :- put(_, x)  persist seen  sum@c(n) :~ total(n), client(c)',
      }),
      role: 'server',
      condition: 'never-ahead',
    },
  ],
};
