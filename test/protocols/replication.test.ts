/** Raft and primary-backup under frequent faults, and mutants that these runs must catch. */

import { describe, expect, test } from 'vitest';
import { type FaultName, faultNames, harshFaultRates } from '../../src/engine/sim/faults.ts';
import { checkLinearizable } from '../../src/engine/verify/history/linearizability.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { programOf, shippedSource } from '../support/protocols.ts';
import { soak, soakUnless } from '../support/tiers.ts';
import { operationsOf, type Watched, watch } from '../support/watch.ts';

type Edit = readonly [from: string, to: string];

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

/** Loads a shipped store with three keys, so that gets see the puts of other clients. */
function store(name: string, set: Record<string, number>, ...edits: readonly Edit[]): Program {
  const source = shippedSource(name);
  let { text } = source;
  for (const [from, to] of [['keys 100', 'keys 3'], ...edits] as const) {
    expect(text).toContain(from);
    text = text.replace(from, to);
  }
  return programOf({ ...source, text }, { set });
}

function stormy(program: Program, seed: number, faults: readonly FaultName[] = transient): Watched {
  return watch(program, { seed, commands: 40, clients: 6, faults, rates });
}

/** Lists everything that went wrong in a run. */
function failures(program: Program, run: Watched): readonly string[] {
  const { kind } = checkLinearizable(operationsOf(program, run.history));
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

describe('raft', () => {
  for (const seed of seedsBelow(12)) {
    test(`answers every command correctly with seed ${seed}`, soakUnless(seed === 0), () => {
      const program = store('raft', restless);
      expect(failures(program, stormy(program, seed))).toEqual([]);
    });
  }

  test('these runs make followers replace conflicting entries', soak, () => {
    const program = store('raft', restless);
    const repairs = (seed: number): boolean =>
      [...stormy(program, seed).held].some((name) => name.endsWith('.conflicting'));
    expect(seedsBelow(12).some(repairs)).toBe(true);
  });

  test.each(seedsBelow(3))('five servers also survive a crash with seed %i', soak, (seed) => {
    const program = store('raft', { ...restless, n: 5 });
    expect(failures(program, stormy(program, seed, faultNames))).toEqual([]);
  });

  test('no relation grows with the number of commands', soak, () => {
    // The last entries are still in the logs, because compaction waits for a heartbeat.
    const commands = 200;
    const { sizes, stop } = watch(store('raft', { beatMs: 10 }), { seed: 0, commands, clients: 4 });
    expect(stop).toBe('done');
    expect(sizes.has('server:1.log')).toBe(true);
    expect([...sizes].filter(([, size]) => size > commands / 5)).toEqual([]);
  });

  test('without the election restriction, servers apply different commands', () => {
    const anyLog: Edit = ['(lastTerm, i) >= (myTerm, mine)', 'lastTerm + i + myTerm + mine >= 0'];
    expectCaught(store('raft', restless, anyLog), 'stateMachineSafety');
  });

  test.each<[string, string, Edit]>([
    ['keeps conflicting entries', 'stateMachineSafety', ['!conflicting(i), ', '']],
    ['executes a retry again', 'not linearizable', ['id <= latest', 'id < latest']],
  ])('a server that %s is caught: %s', soak, (_, failure, edit) => {
    expectCaught(store('raft', restless, edit), failure);
  });
});

describe('primary-backup', () => {
  test.each(seedsBelow(3))('answers every command correctly with seed %i', (seed) => {
    const program = store('primary-backup', {});
    expect(failures(program, stormy(program, seed))).toEqual([]);
  });

  test.each<[string, string, Edit]>([
    ['waits for one backup', 'backedUp', ['acks(n, backups)', 'acks(n, 1)']],
    ['confirms a pending put', 'not linearizable', [', !pending(_, c, id, _, _)', '']],
    ['executes a retry again', 'not linearizable', [', !repeated(c, id)', '']],
  ])('a primary that %s is caught: %s', (_, failure, edit) => {
    expectCaught(store('primary-backup', {}, edit), failure);
  });
});
