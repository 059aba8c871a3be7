/** Delivery guarantees of a link across broken connections, restarts and slow peers. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { newCounters } from '../../../src/service/runtime/status.ts';
import { MemoryNetwork, TestClock } from './support/memory-network.ts';
import { codec, limits, linkOn, Receiver } from './support/receiver.ts';

test('reliable messages arrive exactly once and in order, however often the connection breaks', () => {
  const actions = fc.array(fc.constantFrom('send', 'send', 'step', 'step', 'step', 'cut', 'beat'), {
    maxLength: 200,
    size: 'max',
  });
  fc.assert(
    fc.property(actions, fc.integer(), (script, seed) => {
      const clock = new TestClock();
      const network = new MemoryNetwork(Prng.fromSeed(seed));
      const receiver = new Receiver(network, clock);
      const link = linkOn(network, clock);
      let sent = 0;
      for (const action of script) {
        if (action === 'send') {
          sent += 1;
          link.send(codec('sure'), [sent]);
          link.send(codec('maybe'), [sent]);
          link.flush();
        } else if (action === 'step') network.step();
        else if (action === 'cut') network.breakAll();
        else {
          receiver.inbound.housekeep();
          clock.advance(50);
        }
      }
      for (let round = 0; round < 10; round++) {
        clock.advance(1000);
        network.settle();
        receiver.inbound.housekeep();
      }
      const receivedOn = (name: string): readonly number[] =>
        receiver.received
          .filter((text) => text.startsWith(name))
          .map((text) => Number(text.split(' ')[1]));
      expect(receivedOn('sure')).toEqual(Array.from({ length: sent }, (_, at) => at + 1));
      const maybe = receivedOn('maybe');
      expect(maybe).toEqual([...new Set(maybe)].sort((a, b) => a - b));
      // Everything was acknowledged, so the retransmission buffer is empty.
      expect(link.queued).toBe(0);
    }),
    { seed: 3, numRuns: 150 },
  );
});

test('a restarted process does not receive messages that were sent to its predecessor', () => {
  const actions = fc.array(fc.constantFrom('send', 'step', 'step', 'restart', 'wait'), {
    maxLength: 120,
    size: 'max',
  });
  fc.assert(
    fc.property(actions, fc.integer(), (script, seed) => {
      const clock = new TestClock();
      const network = new MemoryNetwork(Prng.fromSeed(seed));
      const receivers = [new Receiver(network, clock)];
      const link = linkOn(network, clock);
      let sent = 0;
      for (const action of script) {
        if (action === 'send') {
          sent += 1;
          link.send(codec('sure'), [sent]);
          link.flush();
        } else if (action === 'step') network.step();
        else if (action === 'wait') clock.advance(30);
        else {
          network.breakAll();
          receivers.push(new Receiver(network, clock, receivers.length + 1));
        }
      }
      for (let round = 0; round < 10; round++) {
        clock.advance(1000);
        network.settle();
      }
      link.send(codec('sure'), [sent + 1]);
      link.flush();
      network.settle();
      const all = receivers.flatMap(({ received }) =>
        received.map((text) => Number(text.split(' ')[1])),
      );
      // Delivery is at most once and in order across all processes, and certain after the last
      // restart.
      expect(all).toEqual([...new Set(all)].sort((a, b) => a - b));
      expect(all.at(-1)).toBe(sent + 1);
    }),
    { seed: 4, numRuns: 100 },
  );
});

test('lossy messages for a node that has stopped reading do not slow clients down', () => {
  const clock = new TestClock();
  const network = new MemoryNetwork(Prng.fromSeed(2));
  const receiver = new Receiver(network, clock);
  const link = linkOn(network, clock);
  network.settle();
  receiver.inbound.pauseReading('all');
  link.send(codec('maybe'), [1]);
  link.flush();
  link.housekeep();
  expect(link.backlog).toBeGreaterThan(0);
  link.housekeep();
  expect(link.backlog).toBe(0);
  link.send(codec('sure'), [1]);
  expect(link.backlog).toBeGreaterThan(0);
});

test('a node that stops reading loses lossy messages and is then disconnected', () => {
  const clock = new TestClock();
  const network = new MemoryNetwork(Prng.fromSeed(2));
  const receiver = new Receiver(network, clock);
  const small = { ...limits, queueLossyBytes: 1000 };
  const counters = newCounters();
  const link = linkOn(network, clock, { limits: small, counters });
  network.settle();
  receiver.inbound.pauseReading('all');
  for (let at = 0; at < 100; at++) {
    link.send(codec('maybe'), [at]);
    link.flush();
  }
  expect(counters.dropped).toBeGreaterThan(0);
  expect(counters.cutOff).toBe(0);
  for (let at = 0; at < 200; at++) {
    link.send(codec('sure'), [at]);
    link.flush();
  }
  for (let at = 0; at * 50 <= limits.frameMs; at++) {
    link.housekeep();
    clock.advance(50);
    expect(counters.cutOff).toBe(0);
  }
  link.housekeep();
  expect(counters.cutOff).toBe(1);
  // The retransmission exceeds the limit, but gets through because the peer reads again.
  receiver.inbound.pauseReading('none');
  for (let round = 0; round < 5; round++) {
    clock.advance(1000);
    network.settle();
  }
  const sure = receiver.received.filter((text) => text.startsWith('sure'));
  expect(sure).toEqual(Array.from({ length: 200 }, (_, at) => `sure ${at}`));
});

test('a handshake that missed its deadline gets more time at the next attempt', () => {
  const clock = new TestClock();
  const network = new MemoryNetwork(Prng.fromSeed(1));
  new Receiver(network, clock);
  const counters = newCounters();
  const link = linkOn(network, clock, { counters });
  // The first attempt may take one deadline, and the second takes one and a half.
  clock.advance(2.5 * limits.handshakeMs);
  network.settle();
  expect([counters.timedOut, link.isOpen]).toEqual([1, true]);
});
