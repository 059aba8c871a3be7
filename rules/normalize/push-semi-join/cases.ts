/** Examples and counterexamples for `normalize/push-semi-join`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  copy = 'copy@n(c, x) :~ put(c, x), store(n)',
  also = '',
  invariant = '',
}): string => `
role client external
role server {
  ${copy}
}
role store {
  relation many(n: int)
  static wanted(x: int, least: int) { (1, 1), (2, 3) }
  big@c(x) :~ copy(c, x), wanted(x, y), x >= y
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> store
channel copy(c: client, x: int): server -> store
channel big(x: int): store -> client
${invariant}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ invariant: 'invariant told: put(_, x) => copy(_, x)' }),
      role: 'server',
      condition: 'unwatched',
    },
    {
      program: program({ also: 'big@c(0) :~ ask(c), !copy(_, 2)' }),
      role: 'server',
      condition: 'read-as-present',
    },
    {
      program: program({ copy: 'copy@n(c, max<x>) :~ put(c, x), store(n)' }),
      role: 'server',
      condition: 'sender-decides',
    },
    {
      program: program({ also: 'big@c(0) :~ copy(c, x), x < 1' }),
      role: 'server',
      condition: 'every-reader-asks',
    },
  ],
};
