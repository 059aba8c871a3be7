/** Example programs for `decouple/counter`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const INLINED = 'open(n, c, id) :+ add(c, id), next(n)';
const NAMED = 'given(n, c, id) :- add(c, id), next(n)  open(n, c, id) :+ given(n, c, id)';

const program = ({ opens = INLINED, also = '', flags = '' }): string => `
role client external
role writer sequential {
  durable relation next(n: int)
  init next(0)
  next(n + 1) :+ add(_, _), next(n)
  next(n) :+ next(n), !add(_, _)
  ${opens}
  open(n, c, id) :+ open(n, c, id), !ack(n)
  copy@m(n) :~ open(n, _, _), mirror(m)
  added@c(id, n) :~ ack(n), open(n, c, id)
  ${also}
}
role mirror {
  ack@w(n) :~ copy(n), writer(w)
}
channel add(c: client, id: int): client -> writer
channel ask(c: client, n: int): client -> writer
channel added(id: int, n: int): writer -> client ${flags}
channel copy(n: int): writer -> mirror
channel ack(n: int): mirror -> writer
`;

const rejected = (changes: Parameters<typeof program>[0], condition: string) => ({
  program: program(changes),
  role: 'writer',
  condition,
});

export const examples: Examples = {
  fires: [
    { program: program({}), role: 'writer' },
    { program: program({ opens: NAMED }), role: 'writer' },
  ],
  rejects: [
    rejected({ also: 'added@c(id, -1) :~ add(c, id), !open(_, c, _)' }, 'only-numbers-cross'),
    rejected({ also: 'added@c(-1, m) :~ ack(n), open(m, c, _), m < n' }, 'by-number'),
    rejected({ also: 'added@c(-1, n) :~ ask(c, n), !open(n, _, _)' }, 'numbers-come-back'),
    rejected({ also: 'durable relation open(n: int, c: client, id: int)' }, 'nothing-on-disk'),
    rejected({ flags: 'duplicating' }, 'may-be-lost'),
  ],
};
