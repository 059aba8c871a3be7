/** The restart decision for each kind of process exit. */

import { expect, test } from 'vitest';
import {
  listenDeadlineMs,
  restartDelayMs,
  wasHealthy,
} from '../../../src/service/runtime/supervisor/restart-policy.ts';

const options = { backoffMs: 100, backoffMaxMs: 1000, healthyMs: 1 };

test.each([null, 'bug', 'port'] as const)('the delay after failure %s doubles', (failure) => {
  const delays = [0, 1, 2, 9].map((restarts) => restartDelayMs(failure, restarts, options));
  expect(delays).toEqual([100, 200, 400, 1000]);
});

test.each(['program', 'disk', 'log'] as const)('a failure of kind %s is permanent', (failure) => {
  expect(restartDelayMs(failure, 0, options)).toBeNull();
});

test.each([
  ['ran for long enough', { upSince: 10, lastMessageAt: 9000 }, true],
  ['never listened', { upSince: null, lastMessageAt: 9000 }, false],
  ['hung right after its start', { upSince: 10, lastMessageAt: 20 }, false],
])('the backoff after a process that %s is reset: %j, %s', (_, process, isReset) => {
  expect(wasHealthy(process, { ...options, healthyMs: 5000 })).toBe(isReset);
});

test('a process that keeps missing the deadline to listen gets more time, up to a bound', () => {
  const deadlines = [1, 2, 3, 4, 5, 6].map((restarts) => listenDeadlineMs(restarts, 10));
  expect(deadlines).toEqual([10, 20, 40, 80, 160, 160]);
});
