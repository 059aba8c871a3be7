/** A command that faults after its first tick changes nothing and sends nothing. */

import { expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { programOf } from '../../support/protocols.ts';

/** `countDown(n)` adds 60 / (k - 4) for k from n to 1, one tick each. So it faults if n >= 4. */
const text = (log: string): string => `
role client external
role meter sequential replicated by ${log} {
  relation total(t: int) key ()
  relation seen(n: int)
  relation peak(n: max<int>)

  init total(0)

  seen(n) :- countDown(_, _, n)
  persist seen
  peak(n) :- countDown(_, _, n)
  persist peak
  kinds(count<n>) :- seen(n)
  started@c(n) :~ countDown(c, _, n)
  step(c, id, n) :+ countDown(c, id, n)
  step(c, id, k - 1) :+ step(c, id, k), k > 0
  total(t + 60 / (k - 4)) :+ step(_, _, k), k > 0, total(t)
  adds() :- step(_, _, k), k > 0
  total(t) :+ total(t), !adds()
  done@c(id, t, k, p) :~ step(c, id, 0), total(t), kinds(k), peak(p)
}
channel countDown(c: client, id: int, n: int): client -> meter once
channel started(n: int): meter -> client
channel done(id: int, total: int, kinds: int, peak: max<int>): meter -> client
workload {
  issue countDown(me, id, below(7)) to meter until done(id, _, _, _)
}`;

const seed = 0;

test.each(['paxos', 'raft'])(`on %s, with restarts and duplicates (seed ${seed})`, (log) => {
  const started = new Set<unknown>();
  const { history, stop, figures } = simulate(programOf({ name: 'meter.ir', text: text(log) }), {
    ...defaultSimulationOptions,
    seed,
    clients: 1,
    commands: 60,
    faults: ['restart', 'duplicate'],
  });
  expect(stop).toBe('done');
  expect(figures.restarts).toBeGreaterThan(0);

  const expected = new Map<unknown, readonly unknown[]>();
  const seen = new Set<number>();
  let total = 0;
  for (const { kind, channel, fact } of history) {
    if (channel === 'started') started.add(fact[0]);
    else if (kind !== 'send') expect([channel, ...fact]).toEqual(expected.get(fact[0]));
    if (kind !== 'send' || expected.has(fact[1])) continue;
    const [, id = 0, n = 0] = fact.map(Number);
    if (n >= 4) expected.set(id, ['session_error', id, 'fault']);
    else {
      seen.add(n);
      for (let k = n; k > 0; k--) total += 60 / (k - 4);
      expected.set(id, ['done', id, total, seen.size, Math.max(...seen)]);
    }
  }
  expect(started).toEqual(new Set([0, 1, 2, 3]));
  expect([...expected.values()].filter(([name]) => name !== 'done').length).toBeGreaterThan(9);
});

test(`a fault that follows from a time-out is taken back too (seed ${seed})`, () => {
  const later = `
role client external
role meter sequential replicated by paxos {
  relation waiting(c: client, id: int, n: int)
  waiting(c, id, n) :+ divide(c, id, n)
  waiting(c, id, n) :+ waiting(c, id, n), !due(c, id, n)
  due(c, id, n) :- after 10 since waiting(c, id, n)
  queued@c(id) :~ divide(c, id, _)
  share@c(n, 60 / n) :~ due(c, _, n)
}
channel divide(c: client, id: int, n: int): client -> meter once
channel queued(id: int): meter -> client
channel share(n: int, x: int): meter -> client
workload {
  issue divide(me, id, below(3)) to meter until queued(id)
}`;
  const options = { ...defaultSimulationOptions, seed, clients: 1, commands: 60 };
  const { history, stop } = simulate(programOf({ name: 'meter.ir', text: later }), options);
  expect(stop).toBe('done');
  const shares = history.filter(({ channel }) => channel === 'share').map(({ fact }) => fact[1]);
  expect(new Set(shares)).toEqual(new Set([60, 30]));
});

test('a restored state does not send its messages again', () => {
  const sharing = `
role client external
role meter sequential replicated by paxos {
  relation divisor(n: int)
  init divisor(1)
  divisor(n) :+ put(_, _, n)
  divisor(n) :+ divisor(n), !put(_, _, _)
  share@c(60 / n) :~ divisor(n), client(c)
  done@c(id) :~ put(c, id, _)
}
channel put(c: client, id: int, n: int): client -> meter once
channel done(id: int): meter -> client
channel share(x: int): meter -> client
workload {
  issue put(me, id, 0) to meter until done(id)
}`;
  const sharesAfter = (commands: number): number => {
    let shares = 0;
    const { rejected } = simulate(programOf({ name: 'meter.ir', text: sharing }), {
      ...defaultSimulationOptions,
      clients: 1,
      commands,
      onTick: (_, { sent }) => {
        shares += sent.filter(({ channel }) => channel === 'share').length;
      },
    });
    expect(rejected.fault).toBe(commands);
    return shares;
  };
  expect(sharesAfter(10)).toBe(sharesAfter(1));
});
