/** Few clients share a round of the log, and a busy replica does not save after each report. */

import { expect, test } from 'vitest';

import { type Fact, unpack } from '../../../src/engine/exec/value.ts';
import { shipped } from '../../support/protocols.ts';
import { designed, loadService } from '../../support/services.ts';
import { processOf } from './one-process.ts';

const range = (count: number): readonly number[] => [...Array(count).keys()];

const batched = designed(loadService('store'), {
  store: { isBatched: true, hasGroups: false, keys: null },
}).program;

/** Each function returns the sizes of the batches that have left. */
function newBatcher() {
  const batcher = processOf(batched, 'batcher', 'submit');
  const sizes = (sent: readonly Fact[]) => sent.map((fact) => unpack(fact[3] as string).length);
  let [id, probe] = [0, 0];
  return {
    put: (count: number) =>
      range(count).flatMap(() => sizes(batcher.receive('put', 0, ++id, 1, 'v'))),
    confirm: () => sizes(batcher.receive('ordered', 0, ++probe, 0)),
    wait: () => sizes(batcher.expireAll()),
  };
}

test('a single client never waits', () => {
  const { put, confirm } = newBatcher();
  expect(range(3).map(() => [put(1), confirm()])).toEqual(range(3).map(() => [[1], []]));
});

test('the clients of two cohorts come to share one batch', () => {
  const { put, confirm } = newBatcher();
  expect([put(5), confirm(), put(1)]).toEqual([[1], [], [5]]);
  expect([confirm(), put(4), put(1)]).toEqual([[], [], [5]]);
});

test('a batch leaves without the clients that do not return, and the next expects fewer', () => {
  const { put, confirm, wait } = newBatcher();
  expect([put(5), confirm(), wait()]).toEqual([[1], [], [4]]);
  expect([confirm(), put(1), wait()]).toEqual([[], [], [1]]);
  expect([confirm(), put(1)]).toEqual([[], [1]]);
});

test('a large batch leaves at once', () => {
  const { put, confirm } = newBatcher();
  expect([put(101), confirm()]).toEqual([[1], [100]]);
});

test.each([
  { slotsPerReport: 10, checkpoints: 32 },
  { slotsPerReport: 100, checkpoints: 4 },
])('at $slotsPerReport slots per report, a replica saves $checkpoints times', (each) => {
  const replica = processOf(shipped('paxos'), 'store', 'mark');
  let slot = 0;
  const round = (slots: number): readonly number[] => {
    for (const _ of range(slots)) replica.receive('out', [0, 0, slot, 1, 'v'], slot++);
    return replica.fire('report').map(([, applied]) => Number(applied));
  };
  round(0);
  const applied = range(32).flatMap(() => round(each.slotsPerReport));
  expect(new Set(applied).size).toBe(each.checkpoints);
  round(each.slotsPerReport);
  round(0);
  expect(replica.fire('remind')[0]).toEqual([0, slot]);
});
