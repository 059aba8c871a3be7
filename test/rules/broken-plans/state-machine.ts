/** Mutants of the batch protocol that `decouple/state-machine` generates. */

import { batchProbe } from './batch-probe.ts';
import { brokenBatches } from './batch-stream.ts';
import type { BrokenPlan } from './plan.ts';

export const program: string = batchProbe('lossy');
export const votes: readonly string[] = ['vote(0, 1)', 'vote(0, 2)'];
export const asks: readonly string[] = ['vote(0, 1)', 'ask(0)'];

export const broken: readonly BrokenPlan[] = [
  ...brokenBatches(votes),
  [
    'a message goes directly to the moved component',
    [
      [/\bask\((x1|_)\)/g, 'none($1)'],
      [
        'relation total(n: int)',
        '$&\n  relation none(c: client)\n  none(c) :- report(c, x), x < 0',
      ],
      [/askTaken\(c\)/g, 'ask(c)'],
      ['channel ask(c: client): client -> server', '$&Worker'],
    ],
    asks,
    'violated',
  ],
  ['all batches have the same number', [['alarmOpens(b + 1)', 'alarmOpens(b)']], asks, 'violated'],
  [
    'the last batch number is not persisted',
    [[/ {2}alarmLast\(b\) :\+ alarmLast\(b\).*\n/, '']],
    asks,
    'violated',
  ],
  ['no wake-up is sent for a second batch', [[/ {2}alarmTurn@me\(\).*\n/, '']], asks, 'stalls'],
];
