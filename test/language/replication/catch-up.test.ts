/** The log is kept for a replica that is cut off, but only for a while. All times are simulated. */

import { expect, test } from 'vitest';
import { defaultFaultRates } from '../../../src/engine/sim/faults.ts';
import { withParameters } from '../../../src/language/ir/constant.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { designed, loadService } from '../../support/services.ts';
import { storeOn } from '../../support/store.ts';
import { soakUnless } from '../../support/tiers.ts';
import { type Watched, watch } from '../../support/watch.ts';

const members = (role: string, length: number): readonly string[] =>
  Array.from({ length }, (_, index) => `${role}:${index}`);

/** Cuts the last replica off after half a second. */
function runWithCut(program: Program, others: readonly string[], forMs: number): Watched {
  const cut = { members: ['store:2'], others, atUs: 500_000, lastsUs: forMs * 1000 };
  const run = watch(program, {
    commands: 160,
    clients: 1,
    rates: { ...defaultFaultRates, delayUs: 10_000 },
    partitions: [{ ...cut, blocks: 'both' }],
  });
  expect(run).toMatchObject({ stop: 'done', violated: [] });
  return run;
}

const replicas = members('store', 2);
const ofPaxos = [...replicas, ...members('proposer', 2), ...members('acceptor', 3)];
const batched = (): Program =>
  designed(loadService('store'), { store: { isBatched: true, hasGroups: false, keys: null } })
    .program;

for (const { log, load, others, keeper } of [
  { log: 'paxos', load: () => storeOn('paxos'), others: ofPaxos, keeper: 'acceptor:0.log' },
  { log: 'batched paxos', load: batched, others: ofPaxos, keeper: 'acceptor:0.log' },
  { log: 'raft', load: () => storeOn('raft'), others: replicas, keeper: 'store:0.log' },
  { log: 'vr', load: () => storeOn('vr'), others: replicas, keeper: 'store:0.log' },
]) {
  const tier = soakUnless(log === 'paxos');

  test(`a replica of ${log} catches up from the log after 1.5 s (seed 0)`, tier, () => {
    const { held, sizes } = runWithCut(load(), others, 1500);
    expect(held).not.toContain('store:2.lags');
    // Only a replica that has caught up lets the others truncate the log.
    expect(sizes.get(keeper)).toBeLessThan(20);
  });

  test.each([{ awayReports: 5 }, { lagMax: 10 }])(
    `with %j, the log of ${log} stays short while a replica stays away (seed 0)`,
    tier,
    (set) => {
      const { sizes } = runWithCut(withParameters(load(), set), others, 1_000_000);
      expect(sizes.get(keeper)).toBeLessThan(20);
    },
  );
}
