/**
 * A short run of the rule fuzzer, and a check that it finds an unsound rule. See bench/fuzz.ts for
 * long runs.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { relay } from '../../rules/relay/rule.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { soak } from '../support/tiers.ts';
import { fuzz } from './support/fuzz.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('every history of a random plan is a history of its program', soak, async () => {
  const size = { plans: 3, pools: 2, schedules: 20 };
  let checked = 0;
  for (let number = 0; number < rules.length; number++) {
    const result = await fuzz({ seed: 1, number, target: null, solver, size });
    for (const { text, found } of result.plans) {
      expect(found, `number ${number}\n${result.program}\n${text}`).toBeNull();
    }
    checked += result.plans.reduce((sum, each) => sum + each.checked, 0);
  }
  expect(checked).toBeGreaterThan(500);
});

test(
  'the fuzzer catches a rule that lacks a condition, and shrinks the program',
  soak,
  async () => {
    const where = relay.where.filter(({ name }) => name !== 'keeps-order');
    const target = { ...relay, where };
    const size = { plans: 2, pools: 2, schedules: 50 };
    for (let number = 0; ; number++) {
      const { program, plans } = await fuzz({ seed: 1, number, target, solver, size });
      const found = plans.find((each) => each.found !== null);
      if (found === undefined) continue;
      expect(found.rules).toContain('relay');
      expect(program).toContain('ordered');
      expect(load(program).roles.flatMap((role) => role.clauses).length).toBeLessThanOrEqual(5);
      return;
    }
  },
);
