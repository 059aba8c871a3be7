/** Simulates every shipped protocol with and without faults, and checks safety and liveness. */

import { expect, test } from 'vitest';
import type { FaultName } from '../../src/engine/sim/faults.ts';
import { checkLinearizable } from '../../src/engine/verify/history/linearizability.ts';
import { checkSimulatedHistory } from '../../src/engine/verify/random/observed-history.ts';
import { shipped, shippedNames } from '../support/protocols.ts';
import { soak, soakUnless } from '../support/tiers.ts';
import { operationsOf, watch } from '../support/watch.ts';

const network: readonly FaultName[] = ['loss', 'duplicate', 'reorder'];
const seeds = [0, 1];

/** For each protocol, the faults under which it must still answer every command. */
const toleratedFaults: Readonly<Record<string, readonly FaultName[]>> = {
  '2pc': ['duplicate', 'reorder'],
  '2pc-recovery': [...network, 'restart', 'partition'],
  '2pc-replicated': [...network, 'crash', 'restart', 'partition'],
  abd: [...network, 'restart', 'partition'],
  'blob-store': [...network, 'restart', 'partition'],
  chain: [...network, 'restart', 'partition'],
  corfu: [...network, 'restart', 'partition'],
  kvs: network,
  paxos: [...network, 'crash', 'restart', 'partition'],
  'primary-backup': [...network, 'restart', 'partition'],
  quota: [...network, 'partition'],
  raft: [...network, 'crash', 'restart', 'partition'],
  tickets: network,
  'verified-kvs': [...network, 'partition'],
  voting: ['duplicate', 'reorder'],
  vr: [...network, 'crash', 'restart', 'partition'],
};

/** The faults under which every protocol must keep its invariants. */
const safeUnder: readonly FaultName[] = [...network, 'partition', 'crash', 'restart'];

const names = shippedNames().filter((name) => name in toleratedFaults);

test('every protocol listed here is shipped', () => {
  expect(names).toHaveLength(Object.keys(toleratedFaults).length);
});

for (const name of names) {
  const tier = soakUnless(name !== '2pc-replicated');
  test(`${name} answers every command in a run without faults`, tier, () => {
    const program = shipped(name);
    for (const seed of seeds) {
      const run = watch(program, { seed, commands: 60 });
      expect({ seed, fault: run.fault, stop: run.stop, violated: run.violated }).toEqual({
        seed,
        fault: null,
        stop: 'done',
        violated: [],
      });
      expect(run.figures.answered).toBe(60);
    }
  });
}

test.each(names)('%s answers every command under the faults that it tolerates', soak, (name) => {
  const program = shipped(name);
  for (const seed of seeds) {
    const run = watch(program, { seed, commands: 40, faults: toleratedFaults[name] ?? [] });
    expect({ seed, fault: run.fault, stop: run.stop, violated: run.violated }).toEqual({
      seed,
      fault: null,
      stop: 'done',
      violated: [],
    });
  }
});

test.each(names)('%s keeps its invariants under every fault', soak, (name) => {
  const program = shipped(name);
  for (const seed of seeds) {
    const run = watch(program, { seed, commands: 30, faults: safeUnder });
    expect({ seed, fault: run.fault, violated: run.violated }).toEqual({
      seed,
      fault: null,
      violated: [],
    });
  }
});

test.each(['abd', 'chain', 'kvs', 'paxos'])(
  '%s is linearizable under the faults that it tolerates',
  (name) => {
    const program = shipped(name);
    for (const seed of seeds) {
      const run = watch(program, { seed, commands: 80, faults: toleratedFaults[name] ?? [] });
      const check = checkSimulatedHistory(program, run, {});
      expect({ seed, ...check }).toMatchObject({ seed, kind: 'linearizable' });
      expect(check?.kind === 'linearizable' && check.operations).toBeGreaterThan(60);
    }
  },
);

test('a store without durability is not linearizable after a restart', () => {
  const program = shipped('kvs');
  const found = [0, 1, 2, 3, 4, 5, 6, 7].find((seed) => {
    const { history } = watch(program, { seed, commands: 400, faults: ['restart'] });
    return checkLinearizable(operationsOf(program, history)).kind === 'violated';
  });
  expect(found).toBeDefined();
});

test('two-phase commit commits and aborts, and participants vote differently', () => {
  const run = watch(shipped('2pc'), { seed: 1, commands: 100 });
  const answered = run.history.filter(({ kind }) => kind === 'recv').map(({ fact }) => fact[2]);
  expect(new Set(answered)).toEqual(new Set([true, false]));
  expect(answered.filter((ok) => ok === true).length).toBeGreaterThan(60);
});

test('in two-phase commit without recovery, a lost message blocks its command but violates no invariant', () => {
  const run = watch(shipped('2pc'), { seed: 1, commands: 40, faults: ['loss'] });
  expect(run.stop).toBe('stuck');
  expect(run.violated).toEqual([]);
});
