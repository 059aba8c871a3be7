/**
 * Example programs for `decouple/mutually-independent`, including those that its conditions reject.
 */

import type { Examples } from '../../../src/rewrite/rule.ts';

const program = ({ voting = '', reply = '' }): string => `
role client external
role leader {
  relation votes(src: member, id: int)
  relation tally(n: int, id: int)
  ask@p(c, id) :~ req(c, id), member(p)
  votes(src, id) :- vote(src, _, id)
  persist votes
  tally(count<src>, id) :- votes(src, id)
  reply@c(id) :~ vote(_, c, id), tally(n, id), n >= 2
  ${voting}
}
role member[2] {
  vote@l(me, c, id) :~ ask(c, id), leader(l)
}
channel req(c: client, id: int): client -> leader
channel reply(id: int): leader -> client ${reply}
channel ask(c: client, id: int): leader -> member
channel vote(src: member, c: client, id: int): member -> leader
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'leader' }],
  rejects: [
    {
      program: program({
        voting: 'relation ticks(n: int) init ticks(0) ticks(n + 1) :+ ticks(n), votes(_, _)',
      }),
      role: 'leader',
      condition: 'stutter-insensitive',
    },
    {
      program: program({ voting: 'reply@c(0) :~ req(c, id), id < 0', reply: 'ordered' }),
      role: 'leader',
      condition: 'keeps-order',
    },
  ],
};
