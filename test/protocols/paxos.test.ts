/** Simulates Paxos under faults: leader changes, bounded state, state transfer and hole filling. */

import { describe, expect, test } from 'vitest';
import { defaultFaultRates } from '../../src/engine/sim/faults.ts';
import {
  defaultSimulationOptions,
  type SimulationOptions,
  simulate,
} from '../../src/engine/sim/simulate.ts';
import { checkSimulatedHistory } from '../../src/engine/verify/random/observed-history.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { shipped } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { watch } from '../support/watch.ts';

const paxos = shipped('paxos');

interface Term {
  readonly proposer: number;
  /**
   * The most client sessions at any replica when the term began. It is positive once a command has
   * been answered.
   */
  readonly answersBefore: number;
}

/** Simulates the program and returns its leader terms in order. */
function terms(
  program: Program,
  options: Partial<SimulationOptions>,
): {
  readonly terms: readonly Term[];
  readonly result: ReturnType<typeof simulate>;
} {
  const found: Term[] = [];
  let answers = 0;
  const result = simulate(program, {
    ...defaultSimulationOptions,
    ...options,
    onTick: (process, machine) => {
      const facts = (name: string): number => machine.count(process.code.names.indexOf(name));
      if (process.role === 'store') answers = Math.max(answers, facts('session'));
      if (process.role !== 'proposer' || facts('reconciles') === 0) return;
      found.push({ proposer: process.member, answersBefore: answers });
    },
  });
  return { terms: found, result };
}

// A slow network stretches runs in simulated time, so that faults overlap with commands.
const slow = { ...defaultFaultRates, delayUs: 10_000, lastsUs: 500_000, eachMax: 12 };

/** Returns true if a different proposer took over after some commands had been answered. */
function isHandedOver(found: readonly Term[]): boolean {
  const [first] = found;
  return found.some((term) => term.proposer !== first?.proposer && term.answersBefore > 0);
}

test('the leader changes, and commands are answered before and after', () => {
  const changed = [0, 1, 2, 3, 4, 5, 6, 7].filter((seed) => {
    const faults = ['restart', 'partition'] as const;
    const rates = { ...slow, betweenUs: 150_000 };
    const run = terms(paxos, { seed, commands: 80, clients: 3, faults, rates });
    expect({ seed, stop: run.result.stop }).toEqual({ seed, stop: 'done' });
    expect(run.result.invariants.filter(({ verdict }) => verdict === 'violated')).toEqual([]);
    expect(checkSimulatedHistory(paxos, run.result, {})).toMatchObject({ kind: 'linearizable' });
    return isHandedOver(run.terms);
  });
  expect(changed.length).toBeGreaterThan(1);
});

test('a leader that crashes permanently is replaced, and no answered command is lost', soak, () => {
  // One of the eight members crashes permanently. With some seeds it is the leader.
  const replaced = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].filter((seed) => {
    const rates = { ...slow, betweenUs: 1_000_000 };
    const faults = ['crash', 'loss'] as const;
    const run = terms(paxos, { seed, commands: 60, clients: 3, faults, rates });
    expect({ seed, stop: run.result.stop }).toEqual({ seed, stop: 'done' });
    expect(checkSimulatedHistory(paxos, run.result, {})).toMatchObject({ kind: 'linearizable' });
    return run.result.figures.crashes > 0 && isHandedOver(run.terms);
  });
  expect(replaced.length).toBeGreaterThan(0);
});

test('with f = 2 Paxos stays safe and live under crashes and message loss', soak, () => {
  const program = shipped('paxos', { set: { f: 2 } });
  for (const seed of [1, 2]) {
    const rates = { ...defaultFaultRates, betweenUs: 300_000 };
    const run = watch(program, { seed, commands: 60, faults: ['crash', 'loss'], rates });
    expect({ seed, stop: run.stop, violated: run.violated }).toEqual({
      seed,
      stop: 'done',
      violated: [],
    });
    expect(run.figures.crashes).toBeGreaterThan(0);
  }
});

describe('with five acceptors, of which phase 2 needs two', () => {
  const flexible = shipped('paxos', { set: { acceptors: 5, phase2: 2 } });

  /** Returns whether all commands are answered if some acceptors are cut off for good. */
  function finishes(program: Program, lost: number, atUs: number): boolean {
    const members = Array.from({ length: lost }, (_, member) => `acceptor:${member}`);
    const others = ['proposer:0', 'proposer:1'];
    const cut = { members, others, blocks: 'both', atUs, lastsUs: 1e12 } as const;
    const options = { seed: 0, commands: 200, clients: 1, partitions: [cut], rates: slow };
    const run = watch(program, options);
    expect(run.violated).toEqual([]);
    return run.stop === 'done';
  }

  test('a leader keeps committing with two acceptors, which are no majority', soak, () => {
    const afterElectionUs = 1_000_000;
    const majorities = shipped('paxos', { set: { acceptors: 5, phase2: 3 } });
    expect(finishes(flexible, 3, afterElectionUs)).toBe(true);
    expect(finishes(majorities, 3, afterElectionUs)).toBe(false);
  });

  test('an election needs four acceptors', soak, () => {
    expect(finishes(flexible, 1, 0)).toBe(true);
    expect(finishes(flexible, 2, 0)).toBe(false);
  });

  test('histories stay linearizable across leader changes', () => {
    // Random faults need not hit the leader, so the first proposer is also cut off for a while.
    const others = ['proposer:1', ...[0, 1, 2, 3, 4].map((member) => `acceptor:${member}`)];
    const members = ['proposer:0'];
    const cut = { members, others, blocks: 'both', atUs: 500_000, lastsUs: 3_000_000 } as const;
    const changed = [0, 1, 2, 3].filter((seed) => {
      const faults = ['restart', 'partition', 'loss'] as const;
      const rates = { ...slow, betweenUs: 150_000 };
      const options = { seed, commands: 80, clients: 3, faults, rates, partitions: [cut] };
      const run = terms(flexible, options);
      expect({ seed, stop: run.result.stop }).toEqual({ seed, stop: 'done' });
      expect(run.result.invariants.filter(({ verdict }) => verdict === 'violated')).toEqual([]);
      expect(checkSimulatedHistory(flexible, run.result, {})).toMatchObject({
        kind: 'linearizable',
      });
      return isHandedOver(run.terms);
    });
    expect(changed).not.toEqual([]);
  });
});

test('no relation grows with history', soak, () => {
  const run = watch(paxos, { seed: 5, commands: 400, faults: ['loss'] });
  expect(run.stop).toBe('done');
  for (const [relation, size] of run.sizes) {
    // The store has 100 keys. Everything else is bounded by the commands in flight.
    // A candidate that lost an election keeps one log per acceptor until its next attempt.
    let bound = 40;
    if (/\.(cell|saved\w*[cC]ell)$/.test(relation)) bound = 100;
    if (relation.endsWith('.entry')) bound = 150;
    expect({ relation, size: Math.min(size, bound) }).toEqual({ relation, size });
  }
});

test('a replica that is behind the watermark installs a snapshot from another replica', () => {
  const others = ['store:1', 'store:2', 'proposer:0', 'proposer:1'];
  const cut = {
    members: ['store:0'],
    others,
    blocks: 'both',
    atUs: 0,
    lastsUs: 3_000_000,
  } as const;
  const run = watch(paxos, { seed: 0, commands: 300, clients: 3, partitions: [cut], rates: slow });
  expect({ stop: run.stop, violated: run.violated }).toEqual({ stop: 'done', violated: [] });
  expect(run.held).toContain('store:0.fetching');
  // It has the keys that were written while it was cut off.
  expect(run.sizes.get('store:0.cell')).toBeGreaterThan((run.sizes.get('store:1.cell') ?? 0) - 5);
  expect(checkSimulatedHistory(paxos, run, {})).toMatchObject({ kind: 'linearizable' });
});
