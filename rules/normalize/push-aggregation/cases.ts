/** Examples and counterexamples for `normalize/push-aggregation`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  copy = 'copy@n(k, x) :~ get(_, k), all(k, x), store(n)',
  flags = 'reliable',
  parts = '',
  top = 'x: int',
  folds = 'top(k, max<x>) :- copy(k, x)',
  also = '',
  invariant = '',
}): string => `
role client external
role server {
  relation seen(k: int, x: int)
  static all(k: int, x: int) { (1, 1), (1, 2), (2, 2) }
  seen(k, x) :- put(_, k, x)
  persist seen
  ${copy}
}
role store ${parts === '' ? '' : 'parts 2'} {
  relation top(k: int, ${top})
  relation got(k: int, x: int)
  ${folds}
  best@c(x) :~ top(_, x), client(c)
  ${also}
}
channel put(c: client, k: int, x: int): client -> server
channel get(c: client, k: int): client -> server
channel ask(c: client): client -> store ${parts === '' ? '' : 'by (c)'}
channel copy(k: int, x: int): server -> store ${flags} ${parts}
channel best(x: int): store -> client
${invariant}
`;

export const examples: Examples = {
  fires: [
    { program: program({}), role: 'server' },
    {
      program: program({
        copy: 'copy@n(k, x) :~ get(_, k), seen(k, x), store(n)',
        folds: 'got(k, x) :- copy(k, x), x > 0  persist got  top(k, max<x>) :- got(k, x)',
      }),
      role: 'server',
    },
    {
      program: program({ top: 'x: max<int>', folds: 'top(k, x) :- copy(k, x)  persist top' }),
      role: 'server',
    },
  ],
  rejects: [
    {
      program: program({ invariant: 'invariant told: seen(k, x) => copy(k, x)' }),
      role: 'server',
      condition: 'unwatched',
    },
    {
      program: program({ also: 'best@c(0) :~ ask(c), !copy(_, 2)' }),
      role: 'server',
      condition: 'read-as-present',
    },
    {
      program: program({ copy: 'copy@n(k, x) :~ seen(k, x), store(n)' }),
      role: 'server',
      condition: 'sent-together',
    },
    { program: program({ flags: 'lossy' }), role: 'server', condition: 'nothing-lost' },
    { program: program({ parts: 'by (x)' }), role: 'server', condition: 'not-routed' },
    {
      program: program({ flags: 'reliable ordered' }),
      role: 'server',
      condition: 'keeps-order',
    },
    {
      program: program({ copy: 'copy@n(k, x) :~ get(_, k), seen(k, x), store(n)' }),
      role: 'server',
      condition: 'repeats-harmless',
    },
    {
      program: program({
        also: 'got(k, x) :- copy(k, x)  persist got  best@c(x) :~ ask(c), got(_, x)',
      }),
      role: 'server',
      condition: 'best-is-enough',
    },
  ],
};
