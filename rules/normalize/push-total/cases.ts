/** Examples and counterexamples for `normalize/push-total`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  line = 'line@n(k, part, x) :~ put(_, k), parts(k, part, x), store(n)',
  flags = 'reliable',
  parts = '',
  invariant = '',
}): string => `
role client external
role server {
  relation seen(k: int)
  static parts(k: int, part: int, x: int) { (1, 1, 5), (1, 2, 5), (2, 1, 7) }
  seen(k) :- put(_, k)
  persist seen
  ${line}
}
role store ${parts === '' ? '' : 'parts 2'} {
  relation weight(k: int, x: int)
  weight(k, sum<x, part>) :- line(k, part, x)
  whole@c(k, x) :~ weight(k, x), client(c)
}
channel put(c: client, k: int): client -> server
channel line(k: int, part: int, x: int): server -> store ${flags} ${parts}
channel whole(k: int, x: int): store -> client
${invariant}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ invariant: 'invariant heavy: line(_, _, x) => x > 0' }),
      role: 'server',
      condition: 'unwatched',
    },
    { program: program({ flags: 'lossy' }), role: 'server', condition: 'nothing-lost' },
    { program: program({ parts: 'by (part)' }), role: 'server', condition: 'not-routed' },
    {
      program: program({ flags: 'reliable ordered' }),
      role: 'server',
      condition: 'keeps-order',
    },
    {
      program: program({
        line: 'line@n(k, part, part) :~ put(_, k), seen(part), store(n)',
      }),
      role: 'server',
      condition: 'group-says-all',
    },
  ],
};
