/**
 * The barrier protocol of `partition/partial` and `partition/sealing`, on a program with a sealed
 * count. The refinement checker accepts the generated plan and rejects every mutant of it.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { planProblems } from '../../../src/language/plan/check.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';
import { broken, counts, program, raises, two } from '../broken-plans/sealing.ts';
import { search } from '../support/apply-rules.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const scope = {
  retries: 0,
  losses: 0,
  duplicates: 0,
  crashes: 0,
  statesMax: 200_000,
  statesPerSearchMax: 200_000,
};

const rule = defined(
  rules.find((each) => each.name === 'partition/sealing'),
  'the rule is in the index',
);

const plan = planBy(rule, program, solver);

test('the plan refines the original, with and without a crash', soak, async () => {
  const text = await plan();
  for (const commands of [raises, counts, two]) {
    expect(checkPlan(program, text, [commandSet(...commands)], scope).verdict).toBe('refines');
  }
  for (const commands of [raises, counts]) {
    expect(
      checkPlan(program, text, [commandSet(...commands)], { ...scope, crashes: 1 }).verdict,
    ).toBe('refines');
  }
});

test('the plan is also valid with a single partition', async () => {
  const saturated = await search(load(program), [rule], solver);
  const [node] = [...saturated.applications.keys()];
  const cutAlone = choosing(
    { ...saturated, applications: new Map() },
    defined(node, 'the rule applies'),
  );
  const one = planProgram(saturated, cutAlone);
  expect(one.parameters.map(({ name, value }) => [name, value])).toEqual([['serverParts', 1]]);
  expect(planProblems(load(program), one)).toEqual([]);
  expect(planProblems(load(program), load(await plan()))).toEqual([]);
  expect(checkPlan(program, printProgram(one), [commandSet(...raises)], scope).verdict).toBe(
    'refines',
  );
});

test('a plan for five partitions is verified with two', async () => {
  const text = applyChanges(await plan(), [['param serverParts = 2', 'param serverParts = 5']]);
  expect(checkPlan(program, text, [commandSet(...raises)], scope).verdict).toBe('refines');
});

test(
  'a restarted partition must receive the state on the disk of the coordinator',
  soak,
  async () => {
    const text = applyChanges(await plan(), [
      [
        'raisedStartTaken(x1) :- serverStarting(), raised(x1)',
        'raisedStartTaken(0) :- serverStarting()',
      ],
    ]);
    const commands = ['up(0, 1)', 'write(0, 1, 1)', 'write(0, 1, 0)'];
    const found = checkPlan(program, text, [commandSet(...commands)], {
      ...scope,
      crashes: 1,
    }).verdict;
    expect(found).toBe('violated');
  },
);

test.each(broken)('the mutant is caught: %s', soak, async (_, changes, commands, verdict) => {
  const found = checkPlan(
    program,
    applyChanges(await plan(), changes),
    [commandSet(...commands)],
    scope,
  ).verdict;
  expect(found).toBe(verdict);
});
