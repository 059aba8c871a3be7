/** Examples and counterexamples for `normalize/batch-messages`. */

import type { Examples } from '../../../src/rewrite/rule.ts';

const program = ({ source = 'put(k)', flags = 'reliable', packed = '', tail = '' }): string => `
role client external
role shop {
  static kit(k: int, part: int) { (1, 10), (1, 11), (2, 20) }
  relation seen(k: int)
  seen(k) :- put(k)
  persist seen
  ok@c(k) :~ put(k), client(c)
  line@p(k, part) :~ ${source}, kit(k, part), packer(p)
}
role packer {
  packed@c(k, part) :~ line(k, part), client(c)
}
channel put(k: int): client -> shop reliable
channel line(k: int, part: int): shop -> packer ${flags}
channel ok(k: int): shop -> client reliable
channel packed(k: int, part: int): packer -> client reliable ${packed}
${tail}
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'shop' }],
  rejects: [
    {
      program: program({ tail: 'invariant told: ok(1) => line(1, _)' }),
      role: 'shop',
      condition: 'unwatched',
    },
    {
      program: program({ source: 'seen(k)', packed: 'bag' }),
      role: 'shop',
      condition: 'sent-together',
    },
    { program: program({ flags: 'lossy' }), role: 'shop', condition: 'nothing-lost' },
    { program: program({ packed: 'bag' }), role: 'shop', condition: 'repeats-harmless' },
  ],
};
