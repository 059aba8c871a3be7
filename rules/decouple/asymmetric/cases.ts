/** Example programs for `decouple/asymmetric`, including those that its conditions reject. */

import type { Examples } from '../../../src/rewrite/rule.ts';

const program = ({
  front = 'report@s(c, x) :~ vote(c, x), server(s)',
  told = 'report(c, x)',
  seen = '',
  flags = '',
}): string => `
role client external
role front {
  ${front}
}
role server {
  relation alarm(x: int)
  relation raised(x: int)
  ${seen} relation seen(c: client, x: int)
  alarm(x) :- report(_, x), x > 1
  seen(c, x) :- report(c, x)
  persist seen
  told@c(x) :~ ${told}
  again@c(x) :~ report(c, x), seen(c, y), y < x
  raised(x) :- alarm(x)
  persist raised
  state@c(x) :~ ask(c), raised(x)
  calm@c() :~ ask(c), !raised(_)
}
channel vote(c: client, x: int): client -> front
channel ask(c: client): client -> server
channel report(c: client, x: int): ${front.startsWith('report') ? 'front' : 'client'} -> server
channel had(x: int): front -> client
channel told(x: int): server -> client ${flags}
channel again(x: int): server -> client
channel state(x: int): server -> client
channel calm(): server -> client
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ front: 'had@c(x) :~ vote(c, x)' }),
      role: 'server',
      condition: 'redirectable',
    },
    { program: program({ flags: 'ordered' }), role: 'server', condition: 'may-be-held-back' },
    { program: program({ seen: 'durable' }), role: 'server', condition: 'nothing-on-disk' },
    { program: program({ told: 'seen(c, x)' }), role: 'server', condition: 'existence' },
  ],
};
