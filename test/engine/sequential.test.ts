/** The simulator and the model checker give a sequential role one input per tick. */

import { describe, expect, test } from 'vitest';
import { defaultFaultRates } from '../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../src/engine/sim/simulate.ts';
import { defaultScope } from '../../src/engine/verify/model/scope.ts';
import { verify } from '../../src/engine/verify/verify.ts';
import { dispenser } from '../support/dispenser.ts';
import { checkPlan, commandSet, load } from './verify/support.ts';

const [sequential, batching] = [dispenser('sequential'), dispenser('')];

describe('the simulator', () => {
  const verdictOf = (text: string, seed: number): string | undefined => {
    const rates = { ...defaultFaultRates, betweenUs: 5_000, lastsUs: 500, eachMax: 20 };
    const options = { ...defaultSimulationOptions, seed, rates, faults: ['restart'] as const };
    return simulate(load(text), options).invariants[0]?.verdict;
  };

  test.each([0, 1, 2])('never lets two requests share a tick (seed %i)', (seed) => {
    expect(verdictOf(sequential, seed)).toBe('held');
    expect(verdictOf(batching, seed)).toBe('violated');
  });
});

describe('the model checker', () => {
  const commands = [commandSet('take(0, 0)', '1: take(1, 1)', 'take(0, 2)')];
  const faultless = { retries: 0, duplicates: 0, losses: 0, crashes: 0 };

  test.each(['none', 'eager'] as const)(
    'finds that a batch is no run of a sequential role, with reductions %s',
    (reductions) => {
      const scope = { ...faultless, reductions };
      // Without the invariant, only the clients' histories can tell the two apart.
      const original = sequential.replace(/^invariant .*$/m, '');
      const plan = batching.replace(/^invariant .*$/m, '');
      expect(checkPlan(sequential, sequential, commands, scope).verdict).toBe('refines');
      expect(checkPlan(plan, original, commands, scope).verdict).toBe('refines');
      expect(checkPlan(original, plan, commands, scope).verdict).toBe('violated');
    },
  );

  test('random runs respect the flag', () => {
    const verdictOf = (text: string): string => {
      const scope = { ...defaultScope, ...faultless, batchMax: 1 };
      const random = { seed: 0, seeds: 2, comparedSeeds: 2, commands: 20, comparedCommands: 4 };
      const options = { scope, commandSets: commands, functions: {}, ...random };
      return verify(load(text), load(text), options).verdict;
    };
    expect(verdictOf(sequential)).toBe('refines');
    expect(verdictOf(batching)).toBe('violated');
  });
});
