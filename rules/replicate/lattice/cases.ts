/** The examples of `replicate/lattice`. */

import type { Example, Examples } from '../../../src/optimizer/rewrite/rule.ts';

function store({ write = 'best(x) :- put(_, x)', also = '', tail = '' }): Example {
  const program = `
role client external
role server {
  relation best(x: max<int>)
  ${write}
  persist best
  done@c(x) :~ put(c, x)
  value@c(x) :~ get(c), best(x)
  value@c(-1) :~ get(c), !best(_)
  ${also}
}
channel put(c: client, x: int): client -> server
channel get(c: client): client -> server
channel done(x: int): server -> client
channel value(x: int): server -> client stale
${tail}
`;
  return { program, role: 'server' };
}

export const examples: Examples = {
  fires: [store({})],
  rejects: [
    { ...store({ write: 'best(x) :+ put(_, x), !best(_)' }), condition: 'merge-of-writes' },
    { ...store({ also: 'done@c(-1) :~ get(c), !best(_)' }), condition: 'stale-reads' },
    {
      ...store({ also: 'value@c(count<x>) :~ get(_), best(x), client(c)' }),
      condition: 'groups-by-replica',
    },
    { ...store({ tail: 'invariant read: best(x) => put(_, x)' }), condition: 'unwatched' },
  ],
};
