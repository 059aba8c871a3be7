/**
 * The batch protocol of `decouple/state-machine`: the refinement checker accepts the generated plan
 * and rejects every mutant of it.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';
import { asks, broken, program, votes } from '../broken-plans/state-machine.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/state-machine'),
  'the rule is in the index',
);
const plan = planBy(rule, program, solver);

test('the plan refines the original, with and without a crash', async () => {
  const text = await plan();
  for (const commands of [votes, asks]) {
    expect(checkPlan(program, text, [commandSet(...commands)], scope).verdict).toBe('refines');
    expect(
      checkPlan(program, text, [commandSet(...commands)], { ...scope, crashes: 1 }).verdict,
    ).toBe('refines');
  }
});

test.each(broken)('the mutant is caught: %s', soak, async (_, changes, commands, verdict) => {
  const found = checkPlan(
    program,
    applyChanges(await plan(), changes),
    [commandSet(...commands)],
    scope,
  ).verdict;
  expect(found).toBe(verdict);
});
