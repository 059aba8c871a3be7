/** When a client acknowledges its replies. */

import { expect, test } from 'vitest';
import { Receipts } from '../../../src/service/client/receipts.ts';
import { TestClock } from '../runtime/support/memory-network.ts';

const large = 300;

function setUp() {
  const clock = new TestClock();
  const service = { retries: 0, isUp: true };
  const sent: number[] = [];
  const receipts = new Receipts({
    clock,
    send: (_, id) => service.isUp && sent.push(id) > 0,
    retries: () => service.retries,
  });
  /** Returns the request ids that are acknowledged during that time. */
  const pass = (ms: number): readonly number[] => {
    clock.advance(ms);
    return sent.splice(0);
  };
  return { receipts, service, pass };
}

test('only the last large reply of a client id gets a receipt, once the service is up', () => {
  const { receipts, service, pass } = setUp();
  receipts.note(0, 1, large);
  receipts.note(1, 2, 13);
  expect(pass(1500)).toEqual([]);
  receipts.note(0, 3, large);
  expect(pass(1500)).toEqual([]);
  service.isUp = false;
  expect(pass(5000)).toEqual([]);
  service.isUp = true;
  expect(pass(20_000)).toEqual([3]);
  receipts.note(0, 4, large);
  receipts.close();
  expect(pass(5000)).toEqual([4]);
});

test('many receipts leave in small bursts', () => {
  const { receipts, pass } = setUp();
  for (let client = 0; client < 40; client++) receipts.note(client, client, large);
  expect([2000, 100, 100, 20_000].map((ms) => pass(ms).length)).toEqual([16, 16, 8, 0]);
});

test('a receipt is repeated twice at most, while calls are retried', () => {
  const { receipts, service, pass } = setUp();
  receipts.note(0, 1, large);
  const rounds = Array.from({ length: 5 }, () => {
    service.retries += 1;
    return pass(2000).length;
  });
  expect(rounds).toEqual([1, 1, 1, 0, 0]);
});
