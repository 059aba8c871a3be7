/** Condition mutants of `decouple/counter` and `partition/requests`. */
import type { ConditionMutant } from './condition-mutant.ts';

const numbering = (clauses: string, { disk = '', added = '' } = {}): string => `
role client external
role front {
  ask@w(c, n) :~ look(c, n), writer(w)
}
role writer sequential {
  durable relation next(n: int)
  ${disk} relation open(n: int, c: client)
  init next(0)
  next(n + 1) :+ add(_, _), next(n)
  next(n) :+ next(n), !add(_, _)
  open(n, c) :+ add(c, _), next(n)
  persist open
  total@c(n) :~ howMany(c), next(n)
  ${clauses}
}
channel add(c: client, x: int): client -> writer lossy
channel look(c: client, n: int): client -> front
channel ask(c: client, n: int): front -> writer
channel howMany(c: client): client -> writer
channel added(n: int): writer -> client ${added}
channel absent(n: int): writer -> client
channel total(n: int): writer -> client
`;

const adds = 'added@c(n) :~ open(n, c)';

/** The client is content with the first member's answer, so the other may get its request late. */
const filtering = `
role client external
role front {
  add@s(c, id, k) :~ write(c, id, k), server(s)
}
role server[2] sequential {
  relation lastId(c: client, id: int) key (c)
  relation seen(k: int)
  old(c, id) :- add(c, id, _), lastId(c, l), id <= l
  fresh(c, id, k) :- add(c, id, k), !old(c, id)
  lastId(c, id) :+ fresh(c, id, _)
  lastId(c, id) :+ lastId(c, id), !fresh(c, _, _)
  seen(k) :+ fresh(_, _, k)
  persist seen
  added@c(id, ordinal(me)) :~ fresh(c, id, k), !seen(k)
}
channel write(c: client, id: int, k: int): client -> front
channel add(c: client, id: int, k: int): front -> server
channel added(id: int, member: int): server -> client
workload {
  issue write(me, id, key) to front until added(id, _)
  keys 8
}
`;

/** The front answers at once, so the client's next request may overtake this one. */
const hasty = filtering
  .replace('role front {', 'role front {  accepted@c(id) :~ write(c, id, _)')
  .replace('server[2]', 'server')
  .replace('workload', 'channel accepted(id: int): front -> client  workload')
  .replace('until added(id, _)', 'until accepted(id)');

export const idiomMutants: readonly ConditionMutant[] = [
  {
    rule: 'decouple/counter',
    without: 'only-numbers-cross',
    program: numbering(`${adds}  absent@c(0) :~ add(c, _), !open(_, c)`),
    commands: ['add(0, 1)', 'add(0, 2)'],
    outcome: 'rejected: by-number',
  },
  {
    rule: 'decouple/counter',
    without: 'by-number',
    program: numbering('added@c(n) :~ open(n, c), !open(n - 1, _)'),
    commands: ['add(0, 1)', 'add(0, 2)'],
    outcome: 'rejected: numbers-come-back',
  },
  {
    rule: 'decouple/counter',
    without: 'numbers-come-back',
    program: numbering(`${adds}  absent@c(n) :~ ask(c, n), !open(n, _)`),
    commands: ['add(0, 1)', 'look(0, 0)', 'howMany(0)'],
    outcome: 'violated',
  },
  {
    rule: 'decouple/counter',
    without: 'nothing-on-disk',
    program: numbering(adds, { disk: 'durable' }),
    commands: ['add(0, 1)', 'add(0, 2)'],
    scope: { crashes: 1 },
    outcome: 'refines',
    because:
      'the original may lose all messages of the missing number; but it would send them again after each restart, and the plan never does',
  },
  {
    rule: 'decouple/counter',
    without: 'may-be-lost',
    program: numbering(adds, { added: 'reliable' }),
    commands: ['add(0, 1)', 'add(0, 2)'],
    scope: { crashes: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'partition/requests',
    without: 'one-receiver',
    program: filtering,
    commands: ['write(0, 1, 1)', 'write(0, 2, 2)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/requests',
    without: 'answers-wait',
    program: hasty,
    commands: ['write(0, 1, 1)', 'write(0, 2, 2)'],
    outcome: 'violated',
  },
];
