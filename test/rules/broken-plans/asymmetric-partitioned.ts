/** Mutants of the protocol that `decouple/asymmetric-partitioned` generates. */
import { brokenBatches } from './batch-stream.ts';
import type { BrokenPlan } from './plan.ts';

/** The keyed variant of `batchProbe`. The moved component also reads `ranks`, which has no key. */
export const program = `
role client external
role watcher external
role front {
  report@s(c, k, x) :~ vote(c, k, x), server(s)
  raise@s(c, n) :~ up(c, n), server(s)
}
role server {
  relation total(k: int, n: int)
  relation alarm(k: int, n: int, half: int)
  relation ranks(n: int)
  relation raised(k: int, n: int)
  relation one(k: int, n: int)
  relation two(k: int, n: int)
  total(k, 1) :+ report(_, k, _), !total(k, _)
  total(k, n + 1) :+ total(k, n), report(_, k, _)
  total(k, n) :+ total(k, n), !report(_, k, _)
  alarm(k, 0, 0) :- report(_, k, _), !total(k, _)
  alarm(k, 0, 1) :- report(_, k, _), !total(k, _)
  alarm(k, n, 0) :- report(_, k, _), total(k, n)
  alarm(k, n, 1) :- report(_, k, _), total(k, n)
  ranks(n) :- raise(_, n)
  persist ranks
  level@c(n) :~ raise(c, n)
  told@c(k, x) :~ report(c, k, x), ranks(_)
  low@c(k, x) :~ report(c, k, x), !ranks(_)
  raised(k, n) :- alarm(k, n, _)
  persist raised
  one(k, n) :+ alarm(k, n, _)
  two(k, n) :+ one(k, n)
  persist two
  oops@w("half") :~ alarm(k, n, 0), !alarm(k, n, 1), watcher(w)
  oops@w("both") :~ alarm(k, 0, _), alarm(k, 1, _), watcher(w)
  oops@w("gap") :~ alarm(k, 1, _), !raised(k, 0), watcher(w)
  oops@w("late") :~ alarm(k, 1, _), !two(k, 0), watcher(w)
  calm@c() :~ ask(c), !raised(_, _)
  state@c(k, n) :~ ask(c), raised(k, n)
}
channel vote(c: client, k: int, x: int): client -> front reliable
channel up(c: client, n: int): client -> front reliable
channel report(c: client, k: int, x: int): front -> server reliable
channel raise(c: client, n: int): front -> server reliable
channel ask(c: client): client -> server reliable
channel level(n: int): server -> client lossy
channel told(k: int, x: int): server -> client lossy
channel low(k: int, x: int): server -> client lossy
channel calm(): server -> client reliable
channel state(k: int, n: int): server -> client reliable
channel oops(what: string): server -> watcher reliable
`;

export const votes: readonly string[] = ['vote(0, 1, 1)', 'vote(0, 1, 2)'];
export const keys: readonly string[] = ['vote(0, 1, 1)', 'vote(0, 2, 1)'];
export const asks: readonly string[] = ['vote(0, 1, 1)', 'ask(0)'];
export const withRound: readonly string[] = ['vote(0, 1, 1)', 'up(0, 1)'];
export const withRoundAndQuery: readonly string[] = ['vote(0, 1, 1)', 'up(0, 1)', 'ask(0)'];
/** A replicated input, and a vote that must wait for its barrier round. */
const ranked = ['up(0, 1)', 'vote(0, 1, 1)'];

export const broken: readonly BrokenPlan[] = [
  ['nothing is held back', [[/, !alarmWaits\(k, _\)/g, '']], asks, 'violated'],
  [
    'a batch is acknowledged when its header arrives',
    [
      [
        'alarmTaken@me(k1, b) :~ alarmDone(k1, b), alarmArrives()',
        'alarmTaken@me(k1, b) :~ alarmBatch(k1, b, _)',
      ],
    ],
    asks,
    'violated',
  ],
  ...brokenBatches(votes, 'k1, b'),
  [
    'a partition confirms the lock while one of its batches is in flight',
    [['serverLocking(p), !alarmAlive(_, _)', 'serverLocking(p)']],
    withRoundAndQuery,
    'violated',
  ],
  [
    'a partition never confirms a lock that had to wait for a batch',
    [[/ {2}serverLocking\(p\) :\+ serverLocking\(p\).*\n/, '']],
    withRound,
    'stalls',
  ],
  [
    'a locked partition processes its inputs',
    [
      [
        'reportNow(x1, x2, x3) :- report(x1, x2, x3), serverAdmits()',
        'reportNow(x1, x2, x3) :- report(x1, x2, x3)',
      ],
    ],
    ranked,
    'violated',
  ],
  [
    'the batches of all keys are treated as one stream',
    [
      [
        'alarmFirst(k1, min<b>) :- alarmSize(k1, b, _)',
        'alarmFirst(k1, min<b>) :- alarmSize(_, b, _), alarmSize(k1, _, _)',
      ],
      [
        /alarmHave\(k1, b, count<x1, x2, x3>\) :- alarmGot\(k1, b/,
        'alarmHave(k1, b, count<k0, x1, x2, x3>) :- alarmSize(k1, b, _), alarmGot(k0, b',
      ],
    ],
    keys,
    'violated',
  ],
  [
    'an acknowledgement goes to the wrong partition',
    [[/(channel alarmTaken.* by) \(k\)/, '$1 (batch)']],
    keys,
    'stalls',
  ],
  [
    // Keys 1 and 3 are on the same partition.
    'an acknowledgement for one key counts for all keys',
    [['alarmTaken(k1, c), b <= c', 'alarmTaken(_, c), b <= c']],
    ['vote(0, 1, 1)', 'vote(0, 3, 1)', 'ask(0)'],
    'stalls',
  ],
  [
    'all batches of a key have the same number',
    [['alarmOpens(k1, b + 1)', 'alarmOpens(k1, b)']],
    votes,
    'stalls',
  ],
  ['no wake-up is sent', [[/ {2}alarmTurn@me\(\).*\n/, '']], votes, 'stalls'],
  ['nothing is acknowledged', [[/ {2}alarmTaken@me\(k1, b\).*\n/, '']], votes, 'stalls'],
  ['held messages are never released', [[/ {2}low@to\(y1, y2\).*\n/, '']], votes, 'stalls'],
];
