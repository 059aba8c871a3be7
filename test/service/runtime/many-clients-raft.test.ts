/** A million clients on Raft. Each log has a file of its own, because the test takes minutes. */
import { test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectClientsForgotten } from './support/many-clients.ts';

// Raft takes a full tick for each command, so a busy machine needs more than the usual limit.
const options = { ...soak, timeout: 1_800_000 };

test('a million clients are forgotten, and a request of a forgotten one is refused', options, () =>
  expectClientsForgotten('raft'),
);
