/** The restart decision for each kind of process exit. */

import { expect, test } from 'vitest';
import {
  decideRestart,
  listenDeadlineMs,
  type ProcessExit,
  wasHealthy,
} from '../../src/runtime/supervisor/restart-policy.ts';

const options = { backoffMs: 100, backoffMaxMs: 1000, soloRestartsMax: 2, healthyMs: 1 };
const stateless: ProcessExit = {
  failure: null,
  restartsAlone: true,
  isWholeMember: false,
  soloRestarts: 0,
  memberRestarts: 0,
};

test.each([
  ['a process without volatile state', stateless, 'restart-part', 100],
  ['its second failure', { ...stateless, soloRestarts: 1 }, 'restart-part', 200],
  ['its third failure', { ...stateless, soloRestarts: 2 }, 'restart-member', 100],
  ['a process with volatile state', { ...stateless, restartsAlone: false }, 'restart-member', 100],
  ['a member with a single process', { ...stateless, isWholeMember: true }, 'restart-member', 100],
  [
    'a member that never stays up',
    { ...stateless, restartsAlone: false, memberRestarts: 9 },
    'restart-member',
    1000,
  ],
  ['an overloaded process', { ...stateless, failure: 'overload' }, 'restart-part', 100],
  ['a bug', { ...stateless, failure: 'bug', restartsAlone: false }, 'restart-member', 100],
] as const)('%s: %s', (_, exit, kind, backoffMs) => {
  expect(decideRestart(exit, options)).toEqual({ kind, backoffMs: backoffMs });
});

test.each(['program', 'disk', 'log'] as const)('a failure of kind %s is permanent', (failure) => {
  expect(decideRestart({ ...stateless, failure }, options)).toEqual({ kind: 'give-up' });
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
