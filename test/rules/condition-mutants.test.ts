/**
 * Mutation tests of the side conditions of refinement rules. Each mutant drops one condition and
 * runs on a program where it matters. The refinement checker must catch the plan, another condition
 * must reject it, or the mutant must document why it is harmless.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { soakUnless } from '../support/tiers.ts';
import type { ConditionMutant } from './mutants/condition-mutant.ts';
import { refinementMutants } from './mutants/refinements.ts';
import { weakened, worstVerdict } from './mutants/verdict.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const refinements = rules.filter((rule) => rule.kind === 'refinement');

/**
 * Returns the worst verdict on the plans made without these conditions, or the conditions that
 * reject them.
 */
async function outcomeOf(mutant: ConditionMutant, without: readonly string[]): Promise<string> {
  const found = await weakened(mutant, without, solver);
  return worstVerdict(found, mutant) ?? `rejected: ${found.declined.join()}`;
}

for (const mutant of refinementMutants) {
  test(
    `${mutant.rule} without ${mutant.without}: ${mutant.outcome}`,
    soakUnless(mutant.rule === 'partition/co-hashing'),
    async () => {
      const found = await outcomeOf(mutant, [mutant.without]);
      expect(found).toBe(mutant.outcome);
      expect(mutant.because !== undefined).toBe(mutant.outcome === 'refines');
      const unmutated = await outcomeOf(mutant, []);
      expect(unmutated === 'refines' || unmutated.includes(mutant.without), unmutated).toBe(true);
    },
  );
}

test('every condition with a rejected example also has a mutant', () => {
  const shown = refinements.flatMap((rule) =>
    rule.examples.rejects.map((each) => `${rule.name} ${each.condition}`),
  );
  const done = refinementMutants.map((each) => `${each.rule} ${each.without}`);
  expect(shown.filter((each) => !done.includes(each))).toEqual([]);
});
