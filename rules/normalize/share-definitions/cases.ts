/** Examples and counterexamples for `normalize/share-definitions`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ durable = '', invariant = '', other = 'count<y>' }): string => `
role client external
role server {
  ${durable} relation seen(x: int)
  relation known(z: int)
  relation size(n: int)
  relation much(n: int)
  seen(x) :- put(_, x)
  seen(x) :+ seen(x)
  known(z) :- put(_, z)
  known(z) :+ known(z)
  size(count<x>) :- seen(x)
  much(${other}) :- known(y)
  old@c(x) :~ get(c, x), seen(x), size(n), n > 0
  new@c(n) :~ get(c, _), much(n)
}
channel put(c: client, x: int): client -> server
channel get(c: client, x: int): client -> server
channel old(x: int): server -> client
channel new(n: int): server -> client
${invariant}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ invariant: 'invariant got: known(z) => put(_, z)', other: 'min<y>' }),
      role: 'server',
      condition: 'unwatched',
    },
    {
      program: program({ durable: 'durable', other: 'min<y>' }),
      role: 'server',
      condition: 'kept-alike',
    },
  ],
};
