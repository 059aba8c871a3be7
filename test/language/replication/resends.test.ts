/** The templates and logs resend a bounded amount, and less of it when nobody answers. */

import { expect, test } from 'vitest';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { programOf, shipped } from '../../support/protocols.ts';
import { designed, loadService } from '../../support/services.ts';
import { storeOn } from '../../support/store.ts';
import { processOf } from './one-process.ts';

/** Returns the numbers, from 0 on, of the rounds that return a fact. */
function activeRounds(length: number, round: () => readonly Fact[]): readonly number[] {
  return [...Array(length).keys()].filter(() => round().length > 0);
}

const batched = designed(loadService('store'), {
  store: { isBatched: true, hasGroups: false, keys: null },
}).program;

test('a batcher repeats a late batch through an election, and then rarely', () => {
  const batcher = processOf(batched, 'batcher', 'submit');
  expect(batcher.receive('put', 0, 1, 1, 'v')).toHaveLength(1);
  expect(activeRounds(41, () => batcher.fire('resend'))).toEqual([
    1, 2, 3, 4, 5, 6, 8, 12, 16, 24, 32, 40,
  ]);
  batcher.receive('ordered', 0, 1, 0);
  batcher.receive('put', 0, 2, 1, 'v');
  expect(activeRounds(3, () => batcher.fire('resend'))).toEqual([1, 2]);
});

test.each([
  [200_000, [4, 8, 12, 16, 24]],
  [900_000, [8, 16, 24]],
])('a batch of %i characters is repeated rarely from the start', (size, rounds) => {
  const batcher = processOf(batched, 'batcher', 'submit');
  expect(batcher.receive('put', 0, 1, 1, 'v'.repeat(size))).toHaveLength(1);
  expect(activeRounds(25, () => batcher.fire('resend'))).toEqual(rounds);
});

const [oneBatch] = processOf(batched, 'batcher', 'submit').receive('put', 0, 1, 1, 'v');

const logs = [
  { log: 'plain', program: shipped('paxos'), value: [0, 0, 1, 1, 'v'] },
  { log: 'batched', program: batched, value: [0, 0, 0, 0, oneBatch?.[3] ?? '', 0] },
];

test.each(logs)(
  'the replica of a $log log asks for a gap again only after an answer',
  ({ program, value }) => {
    const replica = processOf(program, 'store', 'lacks');
    // Each request goes to both proposers.
    const report = (): number => replica.fire('report').length / 2;
    const deliver = (slot: number) => replica.receive('out', value, slot);
    deliver(0);
    deliver(51);
    expect(report()).toBe(50);
    deliver(1);
    expect(report()).toBe(0);
    expect([report(), report(), report()]).toEqual([1, 1, 1]);
    deliver(2);
    expect(report()).toBe(48);
  },
);

test.each(logs)('the replica of an idle $log log learns its gap from another', (each) => {
  const replica = processOf(each.program, 'store', 'lacks');
  replica.fire('report');
  replica.receive('progress', 1, 101, 101);
  expect(replica.fire('report')).toHaveLength(2);
  replica.receive('out', each.value, 0);
  expect(replica.fire('report')).toHaveLength(2 * 100);
});

test('a replica repeats a bounded number of expiries, and each of them ever more rarely', () => {
  const text = `role client external
role alarms sequential replicated by paxos {
  durable relation alarm(k: int)
  static digit(d: int) { (0), (1), (2), (3), (4), (5), (6), (7), (8), (9) }
  rings(k) :- after 100 since alarm(k)
  alarm(k) :+ set(_), digit(k)
  alarm(k) :+ alarm(k), !rings(k)
}
channel set(n: int): client -> alarms`;
  const repeatsWith = (expiryRetryMax: number) => {
    const program = programOf({ name: 'alarms.ir', text }, { set: { expiryRetryMax } });
    const replica = processOf(program, 'alarms', 'expiry_alarm');
    replica.receive('out', [0, 0, 0], 0);
    // Each expiry goes to both proposers.
    expect(replica.expireAll()).toHaveLength(2 * 10);
    return () => replica.fire('retry');
  };
  expect(activeRounds(33, repeatsWith(10))).toEqual([0, 1, 2, 3, 4, 8, 16, 24, 32]);
  const rounds = Array.from({ length: 20 }, repeatsWith(4));
  expect(Math.max(...rounds.map(({ length }) => length))).toBe(2 * 4);
  expect(new Set(rounds.flat().map(([k]) => k)).size).toBe(10);
});

test('a Raft leader sends its window again once for all refusals of one prefix', () => {
  const leader = processOf(shipped('raft'), 'store', 'appendEntry');
  leader.receive('vote', 1, 1);
  for (let id = 1; id <= 50; id++) leader.receive('put', 0, id, 1, 'v');
  const refuse = (matched: number) => leader.receive('appendReply', 1, 1, false, matched).length;
  expect([0, 0, 0, 1].map(refuse)).toEqual([50, 1, 1, 49]);
});

test('a backup of Viewstamped Replication asks for a chunk ever more rarely', () => {
  const backup = processOf(storeOn('vr'), 'store', 'getState', 1);
  const asks = (sent: readonly Fact[]) => sent.filter(([, , , isDue]) => isDue);
  const heartbeat = () => backup.receive('commit', 0, 0, 500, -1, -1);
  expect(asks(heartbeat())).toHaveLength(1);
  const rounds = activeRounds(33, () => asks([...heartbeat(), ...backup.fire('beat')]));
  expect(rounds).toEqual([1, 2, 4, 8, 16, 24, 32]);
});
