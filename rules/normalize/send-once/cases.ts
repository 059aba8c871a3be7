/** Examples and counterexamples for `normalize/send-once`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  of = 'of server',
  to = 'me',
  type = 'int',
  flags = 'reliable',
  held = 'held(x) :- copy(x)  persist held',
  answer = 'old@c(x) :~ ask(c), held(x)',
}): string => `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  ask@${to === 'me' ? 'me' : 'n'}(c) :~ get(c, _)${to === 'me' ? '' : ', store(n)'}
  copy@${to}(x) :~ get(_, _), seen(x)${to === 'me' ? '' : ', store(n)'}
}
role store ${of} {
  relation held(x: ${type})
  relation total(n: int)
  ${held}
  ${answer}
}
channel put(c: client, x: int): client -> server
channel get(c: client, x: int): client -> server
channel ask(c: client): server -> store reliable
channel copy(x: ${type}): server -> store ${flags}
channel old(x: int): store -> client
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    { program: program({ flags: 'lossy' }), role: 'server', condition: 'nothing-lost' },
    {
      program: program({ of: '', to: 'n' }),
      role: 'server',
      condition: 'restarts-together',
    },
    {
      program: program({ type: 'max<int>' }),
      role: 'server',
      condition: 'plain-columns',
    },
    {
      program: program({
        held: 'init total(0)  total(n + 1) :+ total(n), copy(_)  total(n) :+ total(n), !copy(_)',
        answer: 'old@c(n) :~ ask(c), total(n)  old@c(x) :~ ask(c), held(x)',
      }),
      role: 'server',
      condition: 'repeats-harmless',
    },
  ],
};
