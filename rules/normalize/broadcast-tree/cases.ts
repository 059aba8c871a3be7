/** Examples and counterexamples for `normalize/broadcast-tree`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

/** The last of four readers reports each message, and which messages it had received before. */
const program = ({ source = 'put(x)', feed = '', flags = 'lossy ordered', tail = '' }): string => `
role client external
role feed {
  relation seen(x: int)
  seen(x) :- put(x)
  persist seen
  ok@c(x) :~ put(x), client(c)
  copy@r(x) :~ ${source}, reader(r)
  ${feed}
}
role reader[4] {
  relation had(x: int)
  had(x) :+ copy(x), ordinal(me) == 3
  persist had
  got@c(x) :~ copy(x), ordinal(me) == 3, client(c)
  behind@c(x, y) :~ copy(x), had(y), client(c)
}
channel put(x: int): client -> feed reliable
channel copy(x: int): feed -> reader ${flags}
channel ok(x: int): feed -> client reliable
channel got(x: int): reader -> client reliable
channel behind(x: int, y: int): reader -> client reliable
${tail}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'feed' }],
  rejects: [
    {
      program: program({ tail: 'invariant told: ok(x) => copy(x)' }),
      role: 'feed',
      condition: 'unwatched',
    },
    { program: program({ source: 'seen(x)' }), role: 'feed', condition: 'sent-together' },
    { program: program({ flags: 'reliable ordered' }), role: 'feed', condition: 'may-be-lost' },
    {
      program: program({ feed: 'copy@r(9) :~ put(2), reader(r), ordinal(r) == 3' }),
      role: 'feed',
      condition: 'said-in-one-place',
    },
  ],
};
