/** Condition mutants of `partition/co-hashing` and `partition/dependencies`. */
import type { ConditionMutant } from './condition-mutant.ts';

const shards = (server: string, put = ''): string => `
role client external
role front {
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
  written@c(k) :~ write(c, k, x)
}
role server {
  relation cell(k: int, x: int, c: client)
  relation made(k: int)
  ${server}
}
role sink {
  relation total(n: int)
  init total(0)
  total(n + 1) :+ total(n), note(_)
  total(n) :+ total(n), !note(_)
  sum@c(n) :~ ask(c), total(n)
}
channel write(c: client, k: int, x: int): client -> front reliable
channel read(c: client, k: int): client -> front reliable
channel ask(c: client): client -> sink reliable
channel put(c: client, k: int, x: int): front -> server reliable ${put}
channel get(c: client, k: int): front -> server reliable
channel written(k: int): front -> client
channel stored(k: int): server -> client
channel cleared(k: int): server -> client
channel answer(k: int, x: int): server -> client
channel note(x: int): server -> sink reliable
channel sum(n: int): sink -> client
`;

const cells = 'cell(k, x, c) :- put(c, k, x)  stored@c(k) :~ put(c, k, _)';

const halved = 'cell(k / 2, x, c) :- put(c, k, x)  stored@c(k) :~ put(c, k, _)';

export const partitioningMutants: readonly ConditionMutant[] = [
  {
    rule: 'partition/co-hashing',
    without: 'keyed-inputs',
    program: shards(
      `${cells}  timer t every 100  cell(k, x, c) :+ cell(k, x, c), !t()  cleared@c(k) :~ t(), cell(k, _, c)  answer@c(k, x) :~ get(c, k), cell(k, x, _)`,
    ),
    commands: ['write(0, 1, 1)', 'write(0, 2, 1)', 'read(0, 2)'],
    scope: { firings: 1 },
    outcome: 'violated',
  },
  {
    rule: 'partition/co-hashing',
    without: 'keeps-order',
    program: shards(
      `${cells}  persist cell  answer@c(k, 0) :~ get(c, k), !cell(k, _, _)`,
      'ordered',
    ),
    commands: ['write(0, 1, 1)', 'write(0, 2, 1)', 'read(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/co-hashing',
    without: 'messages-carry-key',
    program: shards(
      `${cells}  persist cell  note@s(x) :~ cell(_, x, _), sink(s)  answer@c(k, 0) :~ get(c, k), !cell(k, _, _)`,
    ),
    commands: ['write(0, 1, 5)', 'write(0, 2, 5)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/co-hashing',
    without: 'co-hashing',
    program: shards(`${cells}  persist cell  answer@c(0, 0) :~ get(c, j), cell(k, _, _), j < k`),
    commands: ['write(0, 2, 1)', 'read(0, 1)'],
    outcome: 'stalls',
  },
  {
    rule: 'partition/dependencies',
    without: 'keyed-inputs',
    program: shards(
      `${halved}  timer t every 100  cell(k, x, c) :+ cell(k, x, c), !t()  cleared@c(k) :~ t(), cell(k, _, c)  answer@c(k, x) :~ get(c, k), cell(k, x, _)`,
    ),
    commands: ['write(0, 2, 1)', 'write(0, 4, 1)', 'read(0, 2)'],
    scope: { firings: 1 },
    outcome: 'violated',
  },
  {
    rule: 'partition/dependencies',
    without: 'keeps-order',
    program: shards(
      `${halved}  persist cell  answer@c(k, 0) :~ get(c, k), !cell(k, _, _)`,
      'ordered',
    ),
    commands: ['write(0, 2, 1)', 'write(0, 4, 1)', 'read(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/dependencies',
    without: 'messages-carry-key',
    program: shards(
      `${halved}  persist cell  note@s(x) :~ cell(_, x, _), sink(s)  answer@c(k, 0) :~ get(c, k), !cell(k, _, _)`,
    ),
    commands: ['write(0, 2, 5)', 'write(0, 4, 5)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/dependencies',
    without: 'total-keys',
    program: shards(
      'cell(k / x, x, c) :- put(c, k, x), x > 0  persist cell  stored@c(k) :~ put(c, k, _)  answer@c(k, x) :~ get(c, k), cell(k, x, _)',
    ),
    commands: ['write(0, 2, 0)', 'read(0, 2)'],
    outcome: 'stalls',
  },
  {
    rule: 'partition/dependencies',
    without: 'dependencies',
    program: shards(`${halved}  persist cell  answer@c(0, 0) :~ get(c, j), cell(k, _, _), j < k`),
    commands: ['write(0, 4, 1)', 'read(0, 1)'],
    outcome: 'stalls',
  },
];
