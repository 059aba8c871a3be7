/** The construction of asymmetric decoupling, broken in each of its pieces. */

import { reporting } from '../support/reporting.ts';
import { brokenBatches } from './batches.ts';
import type { BrokenPlan } from './plan.ts';

export const program: string = reporting('reliable');

export const votes: readonly string[] = ['vote(0, 1)', 'vote(0, 2)'];
export const asks: readonly string[] = ['vote(0, 1)', 'ask(0)'];

export const broken: readonly BrokenPlan[] = [
  ['nothing is held back', [[/, !alarmWaits\(_\)/g, '']], asks, 'violated'],
  [
    'a batch is acknowledged when it is announced',
    [['alarmTaken@me(b) :~ alarmTaking(b)', 'alarmTaken@me(b) :~ alarmBatch(b, _)']],
    asks,
    'violated',
  ],
  ...brokenBatches(votes),
  ['all batches have one number', [['alarmOpens(b + 1)', 'alarmOpens(b)']], votes, 'stalls'],
  ['nothing is said of a second batch', [[/ {2}alarmTurn@me\(\).*\n/, '']], votes, 'stalls'],
  ['nothing is acknowledged', [[/ {2}alarmTaken@me\(b\).*\n/, '']], votes, 'stalls'],
  ['what is held back stays so', [[/ {2}told@to\(y1\).*\n/, '']], votes, 'stalls'],
];
