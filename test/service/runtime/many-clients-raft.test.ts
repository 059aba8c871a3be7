/** A million clients on Raft. Each log has a file of its own, because the test takes minutes. */
import { test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectClientsForgotten } from './support/many-clients.ts';

test('a million clients are forgotten, and a request of a forgotten one is refused', soak, () =>
  expectClientsForgotten('raft'),
);
