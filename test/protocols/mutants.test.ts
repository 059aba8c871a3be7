/**
 * Mutation tests for the shipped protocols: simulation must catch every mutant in
 * test/data/programs/broken. Each patch describes the bug that it introduces.
 */
import { expect, test } from 'vitest';
import { defaultSimulationLimits } from '../../src/engine/sim/simulate.ts';
import { checkSimulatedHistory } from '../../src/engine/verify/random/observed-history.ts';
import { type ProtocolMutant, programOf, protocolMutants, shipped } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { type Watched, watch } from '../support/watch.ts';

const seedsMax = 24;
const commands = 60;
const limits = { ...defaultSimulationLimits, idleUsMax: 15_000_000 };

test.each(
  protocolMutants().map((mutant): [string, number, ProtocolMutant] => [
    mutant.name,
    mutant.seed,
    mutant,
  ]),
)('the mutant %s is caught, normally with seed %i', soak, (name, _, mutant) => {
  const program = programOf(mutant.source);
  const run = (which: typeof program, seed: number): Watched =>
    watch(which, {
      seed,
      commands,
      limits,
      clients: 4,
      faults: mutant.faults,
      rates: mutant.rates,
    });
  const original = shipped(mutant.base);
  const seeds = Array.from({ length: seedsMax }, (_, seed) => seed);
  const found = [mutant.seed, ...seeds].find((seed) =>
    isCaught(mutant, run(program, seed), () => run(original, seed)),
  );
  expect(found, `${name}: no seed below ${seedsMax} exposes the bug`).toBeDefined();
  // The original program passes with the seed on which the mutant fails.
  const good = run(original, found ?? 0);
  expect({ seed: found, stop: good.stop, violated: good.violated }).toEqual({
    seed: found,
    stop: 'done',
    violated: [],
  });
});

function isCaught(mutant: ProtocolMutant, run: Watched, good: () => Watched): boolean {
  switch (mutant.expectation.kind) {
    case 'violates':
      return mutant.expectation.invariants.some((invariant) => run.violated.includes(invariant));
    case 'stalls':
      return run.stop !== 'done' && run.fault === null && run.unanswered.length > 0;
    case 'grows': {
      const { sizes } = good();
      return [...run.sizes].some(
        ([relation, size]) => size > (sizes.get(relation) ?? 0) + commands / 4,
      );
    }
    case 'not linearizable':
      return checkSimulatedHistory(shipped(mutant.base), run, {})?.kind === 'violated';
  }
}
