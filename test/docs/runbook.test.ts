/** Follows the pages that start a service. They need curl. */

import { expect, test } from 'vitest';
import { integration } from '../support/tiers.ts';
import { follow } from './follow.ts';

test('the tutorial works as written', integration, async () => {
  expect(await follow('docs/tutorial.md')).toEqual(
    expect.arrayContaining(['voting.ir', 'trace', 'prove', 'verify', 'sim', 'bench', 'run']),
  );
});

test('the guide to running a service works as written', integration, async () => {
  expect(await follow('docs/guides/run-a-service.md')).toEqual(
    expect.arrayContaining(['run', 'status', 'apply', 'backup', 'restore', 'revoke']),
  );
});

test('an idle service with --autoscale shrinks', integration, async () => {
  expect(await follow('docs/reference/runtime.md')).toEqual(['raft.ir', 'run']);
});
