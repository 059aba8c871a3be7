/** The work of a thread shares turns of the event loop, and timers with slack share wake-ups. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { defer, systemClock } from '../../../src/service/wire/event-loop.ts';

afterEach(() => void vi.useRealTimers());

test('a chain of deferred calls runs in one turn, until its time is up', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const calls: number[] = [];
  const chain = (n: number): void => {
    calls.push(n);
    if (n === 3) vi.advanceTimersByTime(5);
    if (n < 5) defer(() => chain(n + 1));
  };
  defer(() => chain(1));
  await nextTurn();
  expect(calls).toEqual([1, 2, 3]);
  await nextTurn();
  expect(calls).toEqual([1, 2, 3, 4, 5]);
});

test('a timer fires with an earlier one, but only within its slack', () => {
  vi.useFakeTimers();
  const began = systemClock.now();
  const firedAt: Record<string, number> = {};
  const start = (name: string, delayMs: number, slackMs: number) =>
    systemClock.after(
      delayMs,
      () => Object.assign(firedAt, { [name]: systemClock.now() - began }),
      slackMs,
    );
  start('first', 50, 10);
  start('near', 100, 50);
  start('far', 100, 20);
  start('exact', 70, 0);
  start('cancelled', 60, 30)();
  vi.advanceTimersByTime(200);
  expect(firedAt).toEqual({ first: 60, near: 60, exact: 70, far: 120 });
});
