/** Random programs, plans and schedules (bench/attack.ts for a longer attack): none is wrong, and what is wrong would be found. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { relay } from '../../rules/relay/rule.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { load } from '../verify/judge.ts';
import { attack } from './support/attack.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('the histories of random plans are those of their programs', async () => {
  const size = { plans: 3, pools: 2, schedules: 20 };
  let judged = 0;
  for (let number = 0; number < rules.length; number++) {
    const made = await attack({ seed: 1, number, target: null, solver, size });
    for (const { text, found } of made.plans) {
      expect(found, `number ${number}\n${made.program}\n${text}`).toBeNull();
    }
    judged += made.plans.reduce((sum, each) => sum + each.judged, 0);
  }
  expect(judged).toBeGreaterThan(500);
});

test('a rule without a condition is caught, and shown on a small program', async () => {
  const where = relay.where.filter(({ name }) => name !== 'keeps-order');
  const target = { ...relay, where };
  const size = { plans: 2, pools: 2, schedules: 50 };
  for (let number = 0; ; number++) {
    const { program, plans } = await attack({ seed: 1, number, target, solver, size });
    const found = plans.find((each) => each.found !== null);
    if (found === undefined) continue;
    expect(found.rules).toContain('relay');
    expect(program).toContain('ordered');
    expect(load(program).roles.flatMap((role) => role.clauses).length).toBeLessThanOrEqual(5);
    return;
  }
});
