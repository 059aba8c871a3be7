/** Example programs for `relay`, including those that its conditions reject. */

import type { Examples } from '../../src/rewrite/rule.ts';

const program = (flags: string): string => `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  ok@c(x) :~ put(c, x)
  no@c(x) :~ get(c, x), !seen(x)
}
channel put(c: client, x: int): client -> server ${flags}
channel get(c: client, x: int): client -> server
channel ok(x: int): server -> client
channel no(x: int): server -> client
`;

export const examples: Examples = {
  fires: [{ program: program(''), role: 'server' }],
  rejects: [{ program: program('ordered'), role: 'server', condition: 'keeps-order' }],
};
