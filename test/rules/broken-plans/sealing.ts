/** Mutants of the barrier protocol that `partition/partial` and `partition/sealing` generate. */
import type { BrokenPlan } from './plan.ts';

/**
 * A register of ranks next to keyed cells. Writes below the highest rank fail, and a raise counts
 * the cells.
 */
export const program = `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  durable relation raised(n: int)
  relation top(n: int)
  relation cell(k: int, n: int)
  relation size(s: int, c: client, n: int)
  init raised(0)
  raised(n) :- raise(_, n)
  persist raised
  top(max<n>) :- raised(n)
  level@c(m) :~ raise(c, _), top(m)
  cell(k, n) :- put(_, k, n), top(n)
  persist cell
  done@c(k, n) :~ put(c, k, n), top(n)
  refused@c(k, m) :~ put(c, k, n), top(m), n < m
  odd@c(k) :~ put(c, k, n), raise(_, n)
  size(count<k> default 0 over raise(c, n), c, n) :- raise(c, n), cell(k, _)
  total@c(s, m) :~ size(s, c, _), top(m)
}
channel up(c: client, n: int): client -> front reliable
channel write(c: client, k: int, n: int): client -> front reliable
channel raise(c: client, n: int): front -> server reliable
channel put(c: client, k: int, n: int): front -> server reliable
channel level(m: int): server -> client reliable
channel done(k: int, n: int): server -> client reliable
channel refused(k: int, m: int): server -> client reliable
channel odd(k: int): server -> client reliable
channel total(s: int, m: int): server -> client lossy
`;

export const raises: readonly string[] = ['up(0, 1)', 'write(0, 1, 0)'];
export const counts: readonly string[] = ['write(0, 1, 0)', 'up(0, 1)'];
export const two: readonly string[] = ['up(0, 1)', 'up(0, 2)'];

export const broken: readonly BrokenPlan[] = [
  [
    'a locked partition processes its inputs',
    [
      [
        'putNow(x1, x2, x3) :- put(x1, x2, x3), serverAdmits()',
        'putNow(x1, x2, x3) :- put(x1, x2, x3)',
      ],
    ],
    raises,
    'violated',
  ],
  [
    'the coordinator waits for only one lock confirmation',
    [['serverLockedCount(serverParts)', 'serverLockedCount(_)']],
    raises,
    'violated',
  ],
  [
    'a partition applies a round together with its buffered inputs',
    [[/(serverAdmits\(\) :- |putHeld\(x1, x2, x3\), !?)serverOpens/g, '$1serverTakes']],
    ['up(0, 1)', 'write(0, 1, 1)'],
    'violated',
  ],
  [
    'a partition applies an incomplete round',
    [[/(serverTakes\(\) :- serverArrives\(\), serverUnlocked)\(_, n1, n2\).*\n/, '$1(_, _, _)\n']],
    raises,
    'violated',
  ],
  [
    'a round begins before the previous one has ended',
    [['serverWants(), !serverBusy(), ', 'serverWants(), ']],
    [...two, 'write(0, 1, 1)'],
    'violated',
  ],
  [
    'the share of each partition is sent as the total',
    [
      [
        'sizeTotal(j, sum<x1, p>, x2, x3) :- serverEnds(), sizeGot(p, j, x1, x2, x3)',
        'sizeTotal(j, x1, x2, x3) :- serverEnds(), sizeGot(_, j, x1, x2, x3)',
      ],
    ],
    counts,
    'violated',
  ],
  [
    'a sum is sent after the first share',
    [['serverEnds() :- serverTakenCount(serverParts)', 'serverEnds() :- serverTakenCount(_)']],
    counts,
    'violated',
  ],
  [
    'a round ends before its shares have arrived',
    [['serverTakenBy(p, m1), sizeHave(p, m1)', 'serverTakenBy(p, _)']],
    counts,
    'violated',
  ],
  [
    'a partition starts without the replicated state',
    [['serverAdmits() :- serverOpens()', '$&\n  serverAdmits() :- !serverStarted()']],
    ['write(0, 1, 0)'],
    'stalls',
  ],
  [
    'no partition starts before the first replicated input',
    [[/ {2}serverRound\(\) :- serverStarting\(\)\n/, '']],
    ['write(0, 1, 0)'],
    'stalls',
  ],
  ['a round is never acknowledged', [[/ {2}serverTaken@me\(p, m1\).*\n/, '']], two, 'stalls'],
  ['a partition stays locked', [[/ {2}serverTurn@me\(p\).*\n/, '']], raises, 'stalls'],
];
