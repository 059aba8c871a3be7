/**
 * Mutants of the barrier and batch protocols that only a disk, a round of several ticks or a crash
 * exposes.
 */
import type { PlanMutants } from './refinements.ts';

/** Completes the clauses of a server whose `raise` is replicated. Its other inputs are keyed. */
const ranksAnd = (server: string): string => `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k) :~ write(c, k), server(s)
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  durable relation raised(n: int)
  persist raised
  ${server}
}
channel up(c: client, n: int): client -> front reliable
channel write(c: client, k: int): client -> front reliable
channel read(c: client, k: int): client -> front reliable
channel raise(c: client, n: int): front -> server reliable
channel put(c: client, k: int): front -> server reliable
channel get(c: client, k: int): front -> server reliable
channel level(n: int, m: int): server -> client lossy
channel answer(k: int, n: int): server -> client lossy
channel none(k: int): server -> client lossy
`;

/** Answers only if it reads a key between a write and its flush, which the original never does. */
export const readsBeforeFlush: string = ranksAnd(`
  relation flushed(n: int)
  relation written(n: int)
  raised(n) :- raise(_, n)
  flushed(n) :- stable raised(n)
  written(n) :+ raise(_, n)
  persist written
  level@c(n, m) :~ raise(c, n), flushed(m)
  answer@c(k, n) :~ get(c, k), written(n), !flushed(n)
`);

/** A rank becomes pending in the tick after its input, which is the first that has it on disk. */
export const meetsFlush: string = ranksAnd(`
  relation flushed(n: int)
  relation pending(n: int)
  relation waits(c: client, k: int)
  raised(n) :- raise(_, n)
  flushed(n) :- stable raised(n)
  level@c(n, m) :~ raise(c, n), flushed(m)
  pending(n) :+ raise(_, n)
  persist pending
  waits(c, k) :- get(c, k)
  persist waits
  answer@c(k, n) :~ waits(c, k), pending(n), !flushed(n)
  none@c(k) :~ waits(c, k), flushed(n), !pending(n)
`);

/** Writes a rank in the second tick of a round, and reports it when it is on disk. */
const writesLate = ranksAnd(`
  relation pending(n: int)
  relation waits(c: client, k: int)
  pending(n) :+ raise(_, n)
  persist pending
  raised(n) :- pending(n)
  waits(c, k) :- put(c, k)
  persist waits
  answer@c(k, n) :~ waits(c, k), stable raised(n)
  none@c(k) :~ get(c, k), !raised(_), !waits(_, k)
`);

/** The server has not restarted between two ranks if `level` reports both. */
export const remembersRanks = (writes: string): string =>
  ranksAnd(`
  relation heard(n: int)
  durable relation cell(k: int)
  raised(n) :- raise(_, n)
  heard(n) :+ raise(_, n)
  persist heard
  level@c(n, m) :~ raise(c, n), heard(m)
  persist cell
  none@c(k) :~ get(c, k), raised(2), !cell(k)
  ${writes}
`);

export const aroundWrite: readonly string[] = ['up(0, 1)', 'write(0, 1)', 'up(0, 2)', 'read(0, 1)'];

/** Counts in the first tick of a round for a rank on disk, and in the second for a new one. */
const countsTwice = ranksAnd(`
  relation owed(c: client, n: int)
  relation answers(c: client, n: int)
  relation cell(k: int)
  relation size(s: int, c: client, n: int)
  init raised(0)
  raised(n) :- raise(_, n)
  owed(c, n) :- raise(c, n)
  persist owed(c, n) until answers(c, n)
  answers(c, n) :- owed(c, n), stable raised(n)
  cell(k) :- put(_, k)
  persist cell
  size(count<k> default 0 over answers(c, n), c, n) :- answers(c, n), cell(k)
  level@c(n, m) :~ size(_, c, n), answers(c, m)
`);

/** An alarm goes to disk, and a later report can tell that it came after the alarm. */
const durableAlarms = `
role client external
role front {
  report@s(c, x) :~ vote(c, x), server(s)
}
role server {
  relation alarm(x: int)
  relation seen(x: int)
  durable relation raised(x: int)
  alarm(x) :- report(_, x), x > 1
  seen(x) :+ report(_, x)
  persist seen
  again@c(y) :~ report(c, _), seen(y)
  raised(x) :- alarm(x)
  persist raised
  calm@c() :~ ask(c), !raised(_)
}
channel vote(c: client, x: int): client -> front reliable
channel ask(c: client): client -> server reliable
channel report(c: client, x: int): front -> server reliable
channel again(x: int): server -> client lossy
channel calm(): server -> client reliable
`;

const crashing = { crashes: 1, statesMax: 400_000, statesPerSearchMax: 400_000 };

export const protocolPlanMutants: readonly PlanMutants[] = [
  {
    rule: 'partition/partial',
    program: readsBeforeFlush,
    broken: [
      [
        'the copy of the disk is not kept',
        [[/ {2}raisedDiskCopy\(\w+\) :\+.*\n/, '']],
        ['up(0, 1)', 'read(0, 1)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/partial',
    program: meetsFlush,
    broken: [
      [
        'a partition takes a write for flushed in its own tick',
        [['flushedCopy(n) :- raisedDiskCopy(n)', 'flushedCopy(n) :- raisedCopy(n)']],
        ['read(0, 1)', 'up(0, 1)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/partial',
    program: writesLate,
    scope: crashing,
    broken: [
      [
        'the coordinator unlocks in the next tick, before it has settled',
        [
          [/channel serverSettled.*\n/, ''],
          [
            /serverSettled@me(.*) :~/,
            'relation serverSettled(n1: int, n2: int, n3: int)\n  serverSettled$1 :+',
          ],
        ],
        ['write(0, 1)', 'up(0, 1)', 'read(0, 1)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/partial',
    program: remembersRanks(
      'cell(k) :- put(_, k)  answer@c(k, m) :~ put(c, k), heard(m), !raised(2)',
    ),
    scope: crashing,
    broken: [
      [
        'a partition confirms the lock in a tick that admits inputs',
        [
          ['serverFree(), !serverLock(_)', 'serverFree()'],
          [':+ serverAdmits()', '$&, !serverLock(_)'],
          [':~ serverLocking(p)', ':~ serverLock(p)'],
        ],
        aroundWrite,
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/sealing',
    program: countsTwice,
    broken: [
      [
        'the ticks of a round have the same number',
        [[/Ticks\(j \+ 1\)/g, 'Ticks(j)']],
        ['up(0, 0)', 'up(0, 1)'],
        'violated',
      ],
      [
        'a partition numbers the ticks differently',
        [['serverShareTick(0)', 'serverShareTick(1)']],
        ['up(0, 0)', 'up(0, 1)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'decouple/asymmetric',
    program: durableAlarms,
    scope: crashing,
    broken: [
      [
        'a batch is acknowledged before its writes are on disk',
        [[':~ alarmDone(b), alarmArrives()', ':~ alarmTaking(b)']],
        ['vote(0, 2)', 'vote(0, 1)', 'ask(0)'],
        'violated',
      ],
    ],
  },
];
