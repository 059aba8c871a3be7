/** Examples and counterexamples for `normalize/split-message`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  sends = 'entry@b(c, 0, x) :~ put(c, x), books(b)',
  flags = '',
  sold = 'entry(c, 1, x)',
  also = '',
  invariant = '',
}): string => `
role client external
role front {
  ${sends}
  entry@b(c, 1, x) :~ buy(c, x), books(b)
}
role books {
  relation paid(x: int)
  relation sold(x: int)
  paid(x) :- entry(_, 0, x)
  persist paid
  receipt@c(x) :~ entry(c, 0, x), paid(x)
  sold(x) :- ${sold}
  persist sold
  bought@c(x) :~ entry(c, 1, x), sold(x)
  ${also}
}
channel put(c: client, x: int): client -> front
channel buy(c: client, x: int): client -> front
channel ask(c: client): client -> books
channel entry(c: client, kind: int, x: int): front -> books ${flags}
channel receipt(x: int): books -> client
channel bought(x: int): books -> client
${invariant}
`;

export const examples: Examples = {
  fires: [
    {
      program: program({ invariant: 'invariant paid: entry(c, 0, x) => put(c, x)' }),
      role: 'front',
    },
    {
      program: program({
        sends: 'entry@b(c, x % 2, x) :~ put(c, x), books(b)',
      }),
      role: 'front',
    },
  ],
  rejects: [
    {
      program: program({ invariant: 'invariant told: entry(c, k, x), k < 1 => put(c, x)' }),
      role: 'front',
      condition: 'unwatched',
    },
    {
      program: program({ also: 'bought@c(0) :~ ask(c), !entry(_, 1, _)' }),
      role: 'front',
      condition: 'read-as-present',
    },
    { program: program({ flags: 'ordered' }), role: 'front', condition: 'keeps-order' },
    {
      program: program({ sends: 'entry@b(c, min<x>, 0) :~ put(c, x), books(b)' }),
      role: 'front',
      condition: 'sender-decides',
    },
    {
      program: program({ sold: 'entry(c, k, x), k < 2' }),
      role: 'front',
      condition: 'takes-one-kind',
    },
  ],
};
