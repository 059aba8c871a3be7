/** Condition mutants of `partition/partial` and `partition/sealing`. */
import { aroundWrite, remembersRanks } from '../broken-plans/protocols.ts';
import type { ConditionMutant } from './condition-mutant.ts';

interface Flags {
  readonly put?: string;
  readonly ordered?: string;
  readonly rank?: string;
  readonly disk?: string;
  readonly counted?: string;
  readonly note?: string;
}

/** Replicated ranks next to cells that are partitioned by `k`. */
const ranks = (server: string, flags: Flags = {}): string => `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  ${flags.put ?? 'put@s(c, k, x) :~ write(c, k, x), server(s)'}
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  ${flags.rank ?? ''} relation raised(n: int)
  relation top(n: int)
  ${flags.disk ?? ''} relation cell(k: int, x: int)
  relation made(k: int)
  relation size(s: int, c: client)
  raised(n) :- raise(_, n)
  persist raised
  ${server}
}
role sink {
  relation total(n: int)
  init total(0)
  total(n + 1) :+ total(n), note(_)
  total(n) :+ total(n), !note(_)
  sum@c(n) :~ ask(c), total(n)
}
channel up(c: client, n: int): client -> front reliable
channel write(c: client, k: int, x: int): client -> front reliable
channel read(c: client, k: int): client -> front reliable
channel ask(c: client): client -> sink reliable
channel raise(c: client, n: int): front -> server reliable
channel put(c: client, k: int, x: int): ${flags.put === '' ? 'client' : 'front'} -> server reliable ${flags.ordered ?? ''}
channel get(c: client, k: int): front -> server reliable
channel level(n: int): server -> client reliable
channel written(k: int): front -> client
channel stored(k: int): server -> client
channel answer(k: int, x: int): server -> client reliable
channel counted(s: int): server -> client ${flags.counted ?? 'lossy'}
channel note(x: int): server -> sink ${flags.note ?? 'reliable'}
channel sum(n: int): sink -> client reliable
`;

const top = 'top(max<n>) :- raised(n)';
const reportsLevel = 'level@c(n) :~ raise(c, _), top(n)';
const cells = 'cell(k, x) :- put(_, k, x)  persist cell';
const sized = 'size(count<k> default 0 over raise(c, _), c) :- raise(c, _), cell(k, _)';
const counted = 'counted@c(s) :~ size(s, c)';

export const partialPartitioningMutants: readonly ConditionMutant[] = [
  {
    rule: 'partition/partial',
    without: 'redirectable',
    program: ranks(`${top}  ${reportsLevel}  answer@c(k, n) :~ put(c, k, _), top(n)`, { put: '' }),
    commands: ['up(0, 1)', 'put(0, 1, 1)'],
    outcome: 'rejected: keyed-inputs,keyed-inputs',
  },
  {
    rule: 'partition/partial',
    without: 'replicated-alike',
    program: ranks(
      `timer t every 100  raised(9) :- t()  ${top}  ${reportsLevel}  answer@c(k, n) :~ get(c, k), top(n)`,
    ),
    commands: ['up(0, 1)', 'read(0, 1)', 'read(0, 2)'],
    scope: { firings: 1 },
    outcome: 'violated',
  },
  {
    rule: 'partition/partial',
    without: 'keeps-order',
    program: ranks(
      `${top}  ${reportsLevel}  ${cells}  stored@c(k) :~ put(c, k, _), !top(_)  answer@c(k, 0) :~ get(c, k), !cell(k, _)`,
      {
        ordered: 'ordered',
        put: 'put@s(c, k, x) :~ write(c, k, x), server(s)  written@c(k) :~ write(c, k, _)',
      },
    ),
    commands: ['write(0, 1, 1)', 'write(0, 2, 1)', 'read(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/partial',
    without: 'messages-carry-key',
    program: ranks(
      `${top}  ${reportsLevel}  ${cells}  stored@c(k) :~ put(c, k, _), !top(_)  note@s(x) :~ cell(_, x), sink(s)  answer@c(k, x) :~ get(c, k), cell(k, x)`,
      { note: 'lossy' },
    ),
    commands: ['write(0, 1, 5)', 'write(0, 2, 5)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/sealing',
    without: 'sums-add-up',
    program: ranks(
      `${cells}  size(count<x> default 0 over raise(c, _), c) :- raise(c, _), cell(_, x)  ${counted}  answer@c(k, x) :~ get(c, k), cell(k, x)`,
    ),
    commands: ['write(0, 1, 5)', 'write(0, 2, 5)', 'up(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'partition/partial',
    without: 'may-be-lost',
    program: ranks(
      `${top}  ${reportsLevel}  ${cells}  stored@c(k) :~ stable cell(k, _), client(c)  answer@c(k, x) :~ raise(c, _), cell(k, x)`,
      { disk: 'durable' },
    ),
    commands: ['write(0, 1, 5)', 'up(0, 1)'],
    scope: { crashes: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'partition/sealing',
    without: 'may-be-lost',
    program: ranks(`${top}  ${reportsLevel}  ${cells}  ${sized}  ${counted}`, {
      counted: 'reliable',
    }),
    commands: ['write(0, 1, 5)', 'up(0, 1)'],
    scope: { crashes: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'partition/partial',
    without: 'restored-alike',
    program: ranks(
      `${cells}  cell(k, n) :- raise(_, n), cell(k, _)  stored@c(k) :~ put(c, k, _), !raised(_)
  answer@c(k, n) :~ get(c, k), raised(n), cell(k, _), !cell(k, n)`,
      { disk: 'durable', rank: 'durable' },
    ),
    commands: ['write(0, 1, 5)', 'up(0, 7)', 'read(0, 1)'],
    scope: { crashes: 1 },
    outcome: 'violated',
  },
  {
    rule: 'partition/partial',
    without: 'restored-alike',
    program: remembersRanks(`
  relation waits(c: client, k: int)
  relation comes(c: client, k: int)
  waits(c, k) :- put(c, k)  persist waits
  comes(c, k) :- after 9 since waits(c, k)
  cell(k) :- comes(_, k)
  answer@c(k, m) :~ comes(c, k), heard(m), !raised(2)`),
    commands: aroundWrite,
    scope: { crashes: 1, statesMax: 400_000, statesPerSearchMax: 400_000 },
    outcome: 'violated',
  },
];
