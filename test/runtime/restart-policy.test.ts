/** The restart decision for each kind of process exit. */

import { expect, test } from 'vitest';
import { decideRestart, type ProcessExit } from '../../src/runtime/supervisor/restart-policy.ts';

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
