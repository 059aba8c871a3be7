/**
 * Mutation tests of the passes: each mutant lacks one side condition, and its plan is
 * model-checked.
 */

import { afterAll, expect, test } from 'vitest';
import { passes } from '../../rules/index.ts';
import { CERTIFICATE_CONDITION } from '../../src/base/search-record.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { soakUnless } from '../support/tiers.ts';
import { passMutants } from './mutants/passes/all.ts';
import type { PassMutant } from './mutants/passes/mutant.ts';
import { weakened, worstVerdict } from './mutants/verdict.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

async function verifyMutant(
  mutant: PassMutant,
  without: readonly string[],
): Promise<{ readonly verdict: string; readonly declined: readonly string[] }> {
  const found = await weakened(mutant, without, solver);
  return { verdict: worstVerdict(found, mutant) ?? 'as it was', declined: found.declined };
}

for (const mutant of passMutants) {
  test(
    `${mutant.rule} without ${mutant.without}: ${mutant.outcome}`,
    soakUnless(mutant === passMutants[0]),
    async () => {
      const found = await verifyMutant(mutant, [mutant.without]);
      expect(found.verdict).toBe(mutant.outcome);
      expect(mutant.because !== undefined).toBe(mutant.outcome === 'refines');
      const whole = await verifyMutant(mutant, []);
      expect(whole.declined).toContain(mutant.without);
      expect(['as it was', 'refines']).toContain(whole.verdict);
    },
  );
}

test('every condition with a counterexample has a mutant', () => {
  const shown = passes.flatMap((rule) =>
    // The certificate checker cannot be left out.
    rule.examples.rejects
      .filter(({ condition }) => condition !== CERTIFICATE_CONDITION)
      .map((each) => `${rule.name} ${each.condition}`),
  );
  const done = passMutants.map((each) => `${each.rule} ${each.without}`);
  expect(shown.filter((each) => !done.includes(each))).toEqual([]);
});
