/** Raft, VR and primary-backup under frequent faults, and mutants that these runs must catch. */

import { describe, expect, test } from 'vitest';
import { faultNames, harshFaultRates } from '../../src/engine/sim/faults.ts';
import { checkSimulatedHistory } from '../../src/engine/verify/random/observed-history.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { shippedSource } from '../support/protocols.ts';
import { type Edit, editedStore, storeOn } from '../support/store.ts';
import { soak, soakUnless } from '../support/tiers.ts';
import { type Watched, watch } from '../support/watch.ts';

/** Every fault that ends. */
const transient = faultNames.filter((name) => name !== 'crash');

/** Faults go on for the whole run, and some messages take longer than an election. */
const rates = {
  ...harshFaultRates,
  duplicate: 0.2,
  slowUs: 200_000,
  betweenUs: 400_000,
  eachMax: 40,
};

/** Short timeouts cause many elections, and a small window makes a repair take several rounds. */
const restless = { patience: 2, window: 3 };

const seedsBelow = (count: number): number[] => Array.from({ length: count }, (_, seed) => seed);

function stormy(program: Program, seed: number): Watched {
  return watch(program, { seed, commands: 40, clients: 6, faults: transient, rates });
}

/** Lists everything that went wrong in a run. */
function failures(program: Program, run: Watched): readonly string[] {
  const kind = checkSimulatedHistory(program, run, {})?.kind;
  return [
    ...run.violated,
    ...(run.brokenDependencies.length > 0 ? ['broken key'] : []),
    ...(kind === 'linearizable' ? [] : ['not linearizable']),
    ...(run.stop === 'done' ? [] : [run.stop]),
  ];
}

function expectCaught(mutant: Program, failure: string): void {
  const seed = seedsBelow(24).find((each) =>
    failures(mutant, stormy(mutant, each)).includes(failure),
  );
  expect(seed, `no seed below 24 shows "${failure}"`).toBeDefined();
}

describe.each([
  // `repair` holds when a member gives up entries that a former leader sent it.
  { log: 'raft', repair: 'conflicting' },
  { log: 'vr', repair: 'superseded' },
])('$log', ({ log, repair }) => {
  const program = storeOn(log, restless);

  for (const seed of seedsBelow(12)) {
    test(`answers every command correctly with seed ${seed}`, soakUnless(seed === 0), () => {
      expect(failures(program, stormy(program, seed))).toEqual([]);
    });
  }

  test('these runs make followers repair their logs', soak, () => {
    const repairs = (seed: number): boolean =>
      [...stormy(program, seed).held].some((name) => name.endsWith(`.${repair}`));
    expect(seedsBelow(12).some(repairs)).toBe(true);
  });

  test.each(seedsBelow(3))('five servers also survive a crash with seed %i', soak, (seed) => {
    const five = storeOn(log, { ...restless, f: 2 });
    // After two crashes, any other fault takes the majority away. These must therefore end.
    const options = { faults: faultNames, rates: { ...rates, eachMax: 12 } };
    const run = watch(five, { seed, commands: 40, clients: 6, ...options });
    expect(failures(five, run)).toEqual([]);
  });
});

describe('primary-backup', () => {
  test.each(seedsBelow(3))('answers every command correctly with seed %i', (seed) => {
    const program = editedStore(shippedSource('primary-backup'), {});
    expect(failures(program, stormy(program, seed))).toEqual([]);
  });

  test.each<[string, string, Edit]>([
    ['waits for one backup', 'backedUp', ['acks(n, backups)', 'acks(n, 1)']],
    ['confirms a pending put', 'not linearizable', ['~ committed(n), pending', '~ pending']],
    ['executes a retry again', 'not linearizable', ['primary once', 'primary']],
  ])('a primary that %s is caught: %s', (_, failure, edit) => {
    expectCaught(editedStore(shippedSource('primary-backup'), {}, edit), failure);
  });
});
