/** Example programs for `partition/sealing`, including those that its conditions reject. */

import type { Examples } from '../../../src/rewrite/rule.ts';

const program = ({ size = 'count<k>', flags = '' }): string => `
role client external
role front {
  asks@s() :~ ask(), server(s)
  put@s(k, n) :~ write(k, n), server(s)
}
role server {
  relation cell(k: int, n: int)
  relation size(s: int)
  cell(k, n) :- put(k, n)
  persist cell
  other@c(k) :~ put(k, n), cell(k, m), m < n, client(c)
  size(${size} default 0 over asks()) :- asks(), cell(k, n)
  total@c(s) :~ size(s), client(c)
  item@c(k, n) :~ asks(), cell(k, n), client(c)
}
channel ask(): client -> front
channel write(k: int, n: int): client -> front
channel asks(): front -> server
channel put(k: int, n: int): front -> server
channel total(s: int): server -> client ${flags}
channel item(k: int, n: int): server -> client
channel other(k: int): server -> client
`;

export const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    { program: program({ size: 'count<n>' }), role: 'server', condition: 'sums-add-up' },
    { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
  ],
};
