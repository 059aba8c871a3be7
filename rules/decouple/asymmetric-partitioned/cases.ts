/**
 * Example programs for `decouple/asymmetric-partitioned`, including those that its conditions
 * reject.
 */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

type Rejection = Examples['rejects'][number];

const program = (changes: Readonly<Record<string, string>> = {}): string =>
  Object.entries(changes).reduce(
    (text, [from, to]) => text.replace(from, to),
    `
role client external
role front {
  report@s(c, k, x) :~ vote(c, k, x), server(s)
  raise@s(c, n) :~ up(c, n), server(s)
}
role server {
  relation alarm(k: int)
  relation raised(k: int)
  relation seen(k: int, x: int)
  relation ranks(n: int)
  alarm(k) :- report(_, k, x), x > 1
  seen(k, x) :- report(_, k, x)  persist seen
  ranks(n) :- raise(_, n)  persist ranks
  level@c(n) :~ raise(c, n)
  told@c(k, x) :~ report(c, k, x)
  again@c(k, y) :~ report(c, k, x), seen(k, y), ranks(y), y < x
  raised(k) :- alarm(k)  persist raised
  state@c(k) :~ ask(c), raised(k)
}
channel vote(c: client, k: int, x: int): client -> front
channel up(c: client, n: int): client -> front
channel report(c: client, k: int, x: int): front -> server
channel raise(c: client, n: int): front -> server
channel ask(c: client): client -> server
channel told(k: int, x: int): server -> client
channel again(k: int, y: int): server -> client
channel level(n: int): server -> client
channel state(k: int): server -> client
`,
  );

const sink = `
role sink { relation total(n: int)  total(1) :+ note(_), !total(_)  total(2) :+ note(_), total(1) }
channel note(x: int): server -> sink lossy
`;

const rejectedBy = (condition: string, changes: Readonly<Record<string, string>>): Rejection => {
  return { program: program(changes), role: 'server', condition };
};

export const examples: Examples = {
  fires: [{ program: program(), role: 'server' }],
  rejects: [
    rejectedBy('redirectable', {
      '  report@s(c, k, x) :~ vote(c, k, x), server(s)\n': '',
      'front -> server\nchannel raise': 'client -> server\nchannel raise',
    }),
    rejectedBy('may-be-held-back', { 'again(k: int, y: int): server -> client': '$& ordered' }),
    rejectedBy('nothing-on-disk', { 'relation seen': 'durable relation seen' }),
    rejectedBy('replicated-alike', {
      'ranks(n) :- raise': 'timer beat every 9  ranks(9) :- beat()  $&',
    }),
    rejectedBy('keeps-order', {
      'front -> server\nchannel ask': 'front -> server ordered\nchannel ask',
    }),
    rejectedBy('messages-carry-key', {
      'told@c': 'note@s(0) :~ report(_, _, _), sink(s)  told@c',
      'channel vote': `${sink}$&`,
    }),
    rejectedBy('may-be-lost', { 'level@c(n) :~': 'told@c(0, n) :~ raise(c, n)  $&' }),
    rejectedBy('existence', {
      'told@c(k, x) :~ report(c, k, x)': 'told@s(k, x) :~ seen(k, x), client(s)',
    }),
    rejectedBy('news-of-one-key', { 'alarm(k) :-': 'alarm(k) :- raise(_, n), seen(k, n)  $&' }),
  ],
};
