/** The construction of state-machine decoupling, broken in each of its pieces. */

import { reporting } from '../support/reporting.ts';
import { brokenBatches } from './batches.ts';
import type { BrokenPlan } from './plan.ts';

export const program: string = reporting('lossy');
export const votes: readonly string[] = ['vote(0, 1)', 'vote(0, 2)'];
export const asks: readonly string[] = ['vote(0, 1)', 'ask(0)'];

export const broken: readonly BrokenPlan[] = [
  ...brokenBatches(votes),
  [
    'a message goes to the moved part by itself',
    [
      [/\bask\((x1|_)\)/g, 'none($1)'],
      [
        'relation total(n: int)',
        '$&\n  relation none(c: client)\n  none(c) :- report(c, x), x < 0',
      ],
      [/askTaken\(c\)/g, 'ask(c)'],
      ['channel ask(c: client): client -> server', '$&Oops'],
    ],
    asks,
    'violated',
  ],
  ['all batches have one number', [['alarmOpens(b + 1)', 'alarmOpens(b)']], asks, 'violated'],
  ['numbers are forgotten', [[/ {2}alarmLast\(b\) :\+ alarmLast\(b\).*\n/, '']], asks, 'violated'],
  ['nothing is said of a second batch', [[/ {2}alarmTurn@me\(\).*\n/, '']], asks, 'stalls'],
];
