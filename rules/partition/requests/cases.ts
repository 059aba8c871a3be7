/** Example programs for `partition/requests`, including those that its conditions reject. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const named = `
  old(c, id) :- add(c, id, _), lastId(c, l), id <= l
  fresh(c, id, k) :- add(c, id, k), !old(c, id)`;

const inlined = `
  fresh(c, id, k) :- add(c, id, k), lastId(c, l), id > l
  fresh(c, id, k) :- add(c, id, k), !lastId(c, _)`;

const projected = `
  known(c, l) :- lastId(c, l)
  old(c, id) :- add(c, id, _), known(c, l), id <= l
  fresh(c, id, k) :- add(c, id, k), !old(c, id)`;

const program = ({ size = '', answerer = 'server', filter = named } = {}): string => `
role client external
role front {
  add@s(c, id, k) :~ write(c, id, k), server(s)
  get@s(c, id, k) :~ read(c, id, k), server(s)
  ${answerer === 'front' ? 'added@c(id) :~ write(c, id, _)' : ''}
}
role server${size} sequential {
  relation lastId(c: client, id: int) key (c)
  relation total(k: int, n: int) key (k)
  ${filter}
  lastId(c, id) :+ fresh(c, id, _)
  lastId(c, id) :+ lastId(c, id), !fresh(c, _, _)
  total(k, n + 1) :+ fresh(_, _, k), total(k, n)
  total(k, 1) :+ fresh(_, _, k), !total(k, _)
  total(k, n) :+ total(k, n), !fresh(_, _, k)
  ${answerer === 'server' ? 'added@c(id) :~ add(c, id, _)' : ''}
  sum@c(id, n) :~ get(c, id, k), total(k, n)
  sum@c(id, 0) :~ get(c, id, k), !total(k, _)
}
channel write(c: client, id: int, k: int): client -> front
channel read(c: client, id: int, k: int): client -> front
channel add(c: client, id: int, k: int): front -> server
channel get(c: client, id: int, k: int): front -> server
channel added(id: int): ${answerer} -> client
channel sum(id: int, n: int): server -> client
workload {
  issue write(me, id, key) to front until added(id)
  issue read(me, id, key) to front until sum(id, _)
  keys 8
  clients 4
  retry 100
}
`;

const expectingNext = program()
  .replace('id <= l', 'id < l')
  .replace('lastId(c, id) :+ fresh', 'lastId(c, id + 1) :+ fresh');

export const examples: Examples = {
  fires: [
    { program: program(), role: 'server' },
    { program: program({ filter: inlined }), role: 'server' },
    { program: program({ filter: projected }), role: 'server' },
    { program: expectingNext, role: 'server' },
  ],
  rejects: [
    { program: program({ size: '[2]' }), role: 'server', condition: 'one-receiver' },
    { program: program({ answerer: 'front' }), role: 'server', condition: 'answers-wait' },
  ],
};
