/** Mutants of the batch protocol that `decouple/asymmetric` generates. */

import { batchProbe } from './batch-probe.ts';
import { brokenBatches } from './batch-stream.ts';
import type { BrokenPlan } from './plan.ts';

export const program: string = batchProbe('reliable');

export const votes: readonly string[] = ['vote(0, 1)', 'vote(0, 2)'];
export const asks: readonly string[] = ['vote(0, 1)', 'ask(0)'];

export const broken: readonly BrokenPlan[] = [
  ['nothing is held back', [[/, !alarmWaits\(_\)/g, '']], asks, 'violated'],
  [
    'a batch is acknowledged when its header arrives',
    [['alarmTaken@me(b) :~ alarmDone(b), alarmArrives()', 'alarmTaken@me(b) :~ alarmBatch(b, _)']],
    asks,
    'violated',
  ],
  ...brokenBatches(votes),
  ['all batches have the same number', [['alarmOpens(b + 1)', 'alarmOpens(b)']], votes, 'stalls'],
  ['no wake-up is sent', [[/ {2}alarmTurn@me\(\).*\n/, '']], votes, 'stalls'],
  ['nothing is acknowledged', [[/ {2}alarmTaken@me\(b\).*\n/, '']], votes, 'stalls'],
  ['held messages are never released', [[/ {2}told@to\(y1\).*\n/, '']], votes, 'stalls'],
];
