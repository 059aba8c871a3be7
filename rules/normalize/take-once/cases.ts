/** Examples and counterexamples for `normalize/take-once`. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({
  type = 'int',
  keeps = 'persist seen(e) until top(t), e < t',
  also = '',
  invariant = '',
}): string => `
role client external
role writer {
  relation seen(e: ${type})
  relation top(e: int)
  seen(e) :- kept(_, e)
  ${keeps}
  top(max<e>) :- seen(e)
  replaced@c(t) :~ ask(c), top(t)
  keep@s(x) :~ put(x), store(s)
  written@c(x) :~ kept(x, _), client(c)
  ${also}
}
role store {
  kept@w(x, 1) :~ keep(x), writer(w)
}
channel put(x: int): client -> writer
channel ask(c: client): client -> writer
channel replaced(e: int): writer -> client
channel written(x: int): writer -> client
channel keep(x: int): writer -> store
channel kept(x: int, e: ${type}): store -> writer
${invariant}
`;

export const examples: Examples = {
  fires: [
    { program: program({}), role: 'writer' },
    { program: program({ keeps: 'persist seen' }), role: 'writer' },
  ],
  rejects: [
    {
      program: program({ invariant: 'invariant heard: kept(_, e) => seen(e)' }),
      role: 'writer',
      condition: 'unwatched',
    },
    {
      program: program({ type: 'max<int>', keeps: 'persist seen' }),
      role: 'writer',
      condition: 'plain-columns',
    },
    {
      program: program({ keeps: 'persist seen(_) until ask(_)' }),
      role: 'writer',
      condition: 'repeats-harmless',
    },
  ],
};
