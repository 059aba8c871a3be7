/** Example programs for `partition/partial`, including those that its conditions reject. */

import type { Examples } from '../../../src/rewrite/rule.ts';

type Rejection = Examples['rejects'][number];

const program = (changes: Readonly<Record<string, string>>): string =>
  Object.entries(changes).reduce(
    (text, [from, to]) => text.replace(from, to),
    `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  durable relation raised(n: int)
  relation top(n: int)
  relation cell(k: int)
  init raised(0)
  raised(n) :- raise(_, n)
  persist raised
  top(max<n>) :- raised(n)
  level@c(m) :~ raise(c, _), top(m)
  cell(k) :- put(_, k, n), top(n)
  persist cell
  done@c(k, n) :~ put(c, k, n), top(n)
  refused@c(k, m) :~ put(c, k, n), top(m), n < m
  held@c(k, m) :~ raise(c, _), top(m), cell(k)
}
channel up(c: client, n: int): client -> front
channel write(c: client, k: int, n: int): client -> front
channel raise(c: client, n: int): front -> server
channel put(c: client, k: int, n: int): front -> server
channel level(m: int): server -> client
channel done(k: int, n: int): server -> client
channel refused(k: int, m: int): server -> client
channel held(k: int, m: int): server -> client
`,
  );

const rejectedBy = (condition: string, changes: Readonly<Record<string, string>>): Rejection => {
  return { program: program(changes), role: 'server', condition };
};

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    rejectedBy('redirectable', {
      '  put@s(c, k, n) :~ write(c, k, n), server(s)\n': '',
      'front -> server\nchannel level': 'client -> server\nchannel level',
    }),
    rejectedBy('replicated-alike', {
      'top(max': 'timer beat every 9  raised(9) :- beat()  top(max',
    }),
    rejectedBy('stutter-insensitive', { 'persist raised': 'raised(n + 1) :+ raised(n)' }),
    rejectedBy('keeps-order', { 'server\nchannel level': 'server ordered\nchannel level' }),
    rejectedBy('messages-carry-key', {
      'done@c(k, n)': 'done@c(0, n)',
      'client\nchannel refused': 'client bag\nchannel refused',
    }),
    rejectedBy('may-be-lost', { 'held(k: int, m: int): server -> client': '$& reliable' }),
    rejectedBy('restored-alike', {
      'relation cell': 'durable relation cell',
      'persist cell': 'cell(k) :- raise(_, n), cell(k)  persist cell',
    }),
  ],
};
