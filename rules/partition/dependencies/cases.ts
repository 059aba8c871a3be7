/** Example programs for `partition/dependencies`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  group = 'hash(x)',
  also = '',
  sent = 'k, x',
  flags = '',
  answers = '',
}): string => `
role client external
role front {
  put@s(c, k, x) :~ write(c, k, x), server(s)
  ask@s(c, k) :~ read(c, k), server(s)
}
role server {
  relation cell(k: int, x: int)
  cell(${group}, x) :- put(_, _, x)
  persist cell
  stored@c(x) :~ put(c, _, x)
  answer@c(${sent}) :~ ask(c, k), cell(k, x)
  ${also}
}
channel write(c: client, k: int, x: int): client -> front
channel read(c: client, k: int): client -> front
channel put(c: client, k: int, x: int): front -> server ${flags}
channel ask(c: client, k: int): front -> server
channel stored(x: int): server -> client
channel answer(k: int, x: int): server -> client ${answers}
`;

export const examples: Examples = {
  fires: [
    { program: program({}), role: 'server' },
    { program: program({ group: 'x / 10' }), role: 'server' },
  ],
  rejects: [
    {
      program: program({
        also: 'timer beat every 100  cell(k, 0) :+ beat(), !cell(k, 1), cell(k, _)',
      }),
      role: 'server',
      condition: 'keyed-inputs',
    },
    { program: program({ flags: 'ordered' }), role: 'server', condition: 'keeps-order' },
    {
      program: program({ sent: '0, 0', answers: 'bag' }),
      role: 'server',
      condition: 'messages-carry-key',
    },
    {
      program: program({ group: 'x / k', also: '' }).replace(
        'put(_, _, x)\n',
        'put(_, k, x), k > 0\n',
      ),
      role: 'server',
      condition: 'total-keys',
    },
    {
      program: program({ also: 'answer@c(k, 0) :~ ask(c, k), put(_, _, x), x == k' }),
      role: 'server',
      condition: 'dependencies',
    },
  ],
};
