/** Examples and counterexamples for `normalize/push-projection`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  copy = 'copy@n(c, x, y) :~ put(c, x), store(n), y = hash(x)',
  flags = 'reliable',
  column = 'int',
  parts = '',
  invariant = '',
}): string => `
role client external
role server {
  relation seen(c: client, x: int)
  seen(c, x) :- put(c, x)
  persist seen
  ${copy}
}
role store ${parts === '' ? '' : 'parts 2'} {
  relation total(n: int)
  got@c(x) :~ copy(c, x, _)
}
channel put(c: client, x: int): client -> server
channel copy(c: client, x: int, y: ${column}): server -> store ${flags} ${parts}
channel got(x: int): store -> client reliable bag
${invariant}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ invariant: 'invariant hashed: copy(_, x, y) => y == hash(x)' }),
      role: 'server',
      condition: 'unwatched',
    },
    {
      program: program({ parts: 'by (y)' }),
      role: 'server',
      condition: 'not-routed',
    },
    {
      program: program({ copy: 'copy@n(c, min<x>, y) :~ put(c, x), store(n), y = hash(x)' }),
      role: 'server',
      condition: 'keeps-groups',
    },
    {
      program: program({ flags: 'reliable ordered' }),
      role: 'server',
      condition: 'keeps-order',
    },
    {
      program: program({ copy: 'copy@n(c, 0, x) :~ seen(c, x), store(n)' }),
      role: 'server',
      condition: 'one-message-each',
    },
  ],
};
