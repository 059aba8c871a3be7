/** Example programs for `normalize/carry-key`, including one that the certificate checker rejects. */

import type { Examples } from '../../../src/optimizer/rewrite/rule.ts';

const program = ({ disk = '', step = 'n' }): string => `
role client external
role front {
  ask@o(c, id) :~ begin(c, id), oracle(o)
  waiting(c, id) :- begin(c, id)
  waiting(c, id) :+ waiting(c, id), !ended(c, id)
  open(c, id, t) :- numbered(c, id, t), waiting(c, id)
  open(c, id, t) :+ open(c, id, t), !ended(c, id)
  prepare@s(t) :~ numbered(_, _, t), store(s)
  ended(c, id) :- prepared(t), open(c, id, t)
  done@c(id) :~ ended(c, id)
}
role oracle {
  ${disk} relation clock(t: int)
  init clock(0)
  ranked(c, id, index<c, id>) :- ask(c, id)
  asked(count<c, id>) :- ask(c, id)
  clock(t + ${step}) :+ clock(t), asked(n), n > 0
  clock(t) :+ clock(t), !asked(_)
  numbered@f(c, id, t + i) :~ ranked(c, id, i), clock(t), front(f)
}
role store {
  prepared@f(t) :~ prepare(t), front(f)
}
channel begin(c: client, id: int): client -> front
channel done(id: int): front -> client
channel ask(c: client, id: int): front -> oracle
channel numbered(c: client, id: int, t: int): oracle -> front
channel prepare(t: int): front -> store
channel prepared(t: int): store -> front
`;

/** The acknowledgement names a request, but the state needs its account. */
const acknowledged = `
role client external
role bank {
  owner(k, c) :- claim(c, _, k)
  persist owner
  waiting(c, id, k) :- claim(c, id, k)
  waiting(c, id, k) :+ waiting(c, id, k), !logged(c, id)
  record@a(c, id, k) :~ claim(c, id, k), auditor(a)
  rival@c(id, o) :~ logged(c, id), waiting(c, id, k), owner(k, o)
}
role auditor {
  logged@b(c, id) :~ record(c, id, _), bank(b)
}
channel claim(c: client, id: int, k: int): client -> bank
channel record(c: client, id: int, k: int): bank -> auditor
channel logged(c: client, id: int): auditor -> bank
channel rival(id: int, o: client): bank -> client
workload {
  issue claim(me, id, key) to bank until rival(id, _)
  keys 8
}
`;

export const examples: Examples = {
  fires: [
    { program: program({}), role: 'front' },
    { program: program({ disk: 'durable' }), role: 'front' },
    { program: acknowledged, role: 'bank' },
  ],
  rejects: [{ program: program({ step: '1' }), role: 'front', condition: 'certificate' }],
};
