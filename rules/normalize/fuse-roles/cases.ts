/** Examples and counterexamples for `normalize/fuse-roles`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ front = '', back = '', parts = '', route = '', tail = '' }): string => `
role client external
role front {
  passed@me(c, x) :~ put(c, x)
  ok@c(x) :~ done(c, x)
  ${front}
}
role back of front ${parts} {
  relation held(x: int)
  relation total(n: int)
  held(x) :- passed(_, x)
  persist held
  total(count<x>) :- held(x)
  done@b(c, x) :~ passed(c, x), back(b)
  size@c(n) :~ passed(c, _), total(n)
  ${back}
}
channel put(c: client, x: int): client -> front reliable
channel passed(c: client, x: int): front -> back reliable ${route}
channel done(c: client, x: int): back -> front reliable
channel ok(x: int): front -> client reliable
channel size(n: int): front -> client reliable bag
${tail}
`;

/** `both` shows that `back` got `put` and `poke` in one tick. */
const withDisk = `
role client external
role front {
  durable relation log(x: int)
  log(x) :- put(_, x)
  persist log
  passed@me(c, x) :~ put(c, x)
  missing@c(x) :~ ask(c, x), !log(x)
}
role back of front {
  both@c(x) :~ passed(c, x), poke(_)
}
role side {
  poke@b(x) :~ tap(x), back(b)
}
channel put(c: client, x: int): client -> front reliable
channel ask(c: client, x: int): client -> front reliable
channel tap(x: int): client -> side reliable
channel poke(x: int): side -> back reliable
channel passed(c: client, x: int): front -> back reliable
channel both(x: int): back -> client
channel missing(x: int): front -> client
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({ parts: 'parts 2', route: 'by (x)' }),
      role: 'front',
      condition: 'one-process',
    },
    {
      program: program({
        back: 'size@c(0) :~ ask(c)',
        tail: 'channel ask(c: client): client -> back\nworkload { issue ask(me) to back until size(0) }',
      }),
      role: 'front',
      condition: 'redirectable',
    },
    {
      program: program({ front: 'relation held(x: int)  held(9) :- put(_, _)' }),
      role: 'front',
      condition: 'owns-its-state',
    },
    {
      program: program({ front: 'size@c(1) :~ put(c, _)' }),
      role: 'front',
      condition: 'said-in-one-place',
    },
    {
      program: withDisk,
      role: 'front',
      condition: 'flushed-first',
    },
  ],
};
