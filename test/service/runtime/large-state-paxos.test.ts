/** A million keys on Paxos. Each log has a file of its own, because the test takes minutes. */
import { test } from 'vitest';
import { rangeStore } from '../../../bench/catch-up/cluster.ts';
import { soak } from '../../support/tiers.ts';
import { expectCatchUpAndRestart } from './support/large-state.ts';

test('a replica catches up on 1,000,000 keys under load, and all replicas restart', soak, () =>
  expectCatchUpAndRestart(rangeStore('paxos'), 1_000_000, {}),
);
