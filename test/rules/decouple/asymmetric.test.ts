/**
 * The batch protocol of `decouple/asymmetric`: the refinement checker accepts the generated plan
 * and rejects every mutant of it.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { asks, broken, program, votes } from '../broken-plans/asymmetric.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';
import { search } from '../support/apply-rules.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/asymmetric'),
  'the rule is in the index',
);

async function rejectingConditions(text: string): Promise<readonly string[]> {
  const { declined } = await search(load(text), [rule], solver);
  return declined.map((each) => each.condition);
}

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

test('holding messages back on a reliable channel loses them in a crash, so the rule rejects it', async () => {
  const text = (await plan()).replace(/(channel told.*) lossy/, '$1 reliable');
  const original = program.replace(/(channel told.*) lossy/, '$1 reliable');
  const found = checkPlan(original, text, [commandSet(...asks)], { ...scope, crashes: 1 });
  expect(found.verdict).toBe('stalls');
  expect(await rejectingConditions(original)).toEqual(['may-be-held-back']);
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
