/** The throttle that gives a process a share of a core, on a simulated clock. */
import { expect, test } from 'vitest';
import { Throttle } from '../../../src/service/runtime/throttle.ts';

function setUp(share: number | null, timeFactor = 1) {
  const state = { now: 0, cpuMs: 0, delays: [] as number[] };
  const after = (delayMs: number): (() => void) => {
    state.delays.push(delayMs);
    return () => undefined;
  };
  const throttle = new Throttle({ now: () => state.now, after }, () => state.cpuMs);
  throttle.set({ share, timeFactor });
  /** Computes for `ms`, then pauses as told. Returns the pause. */
  const work = (ms: number): number => {
    state.now += ms;
    state.cpuMs += ms;
    const pauseMs = throttle.charge();
    state.now += pauseMs;
    return pauseMs;
  };
  return { state, throttle, work };
}

test.each([0.01, 0.5, 30])('a busy process gets its share with batches of %f ms', (batchMs) => {
  const { state, work } = setUp(0.1);
  while (state.now < 60_000) work(batchMs);
  expect(state.cpuMs / state.now).toBeCloseTo(0.1, 3);
});

test('a process cannot save up a long idle time', () => {
  const { state, work } = setUp(0.1);
  state.now += 10_000;
  // 20 ms of work take 200 ms at this share, less the work itself and 100 ms of credit.
  expect(work(20)).toBeCloseTo(80);
});

test('without a share nothing pauses, and the clock slows down without a jump', () => {
  const { state, throttle, work } = setUp(null);
  expect(work(100)).toBe(0);
  throttle.set({ share: null, timeFactor: 10 });
  expect(throttle.clock.now()).toBe(100);
  state.now += 50;
  throttle.clock.after(7, () => undefined);
  expect([throttle.clock.now(), state.delays]).toEqual([105, [70]]);
});
