/** What cuts, spread parts and steps of whole programs are made of, broken piece by piece: the judge tells each broken plan from the original. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { judge, pool } from '../verify/judge.ts';
import { brokenCuts } from './broken-plans/cuts.ts';
import { changed, planBy } from './broken-plans/plan.ts';
import { brokenSteps } from './broken-plans/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const faultless = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

test.each([...brokenCuts, ...brokenSteps])(
  '$rule: the plan refines, and what is broken of it does not',
  async (cut) => {
    const rule = defined(
      rules.find((each) => each.name === cut.rule),
      'cases name rules',
    );
    const text = await planBy(rule, cut.program, solver)();
    const scope = { ...faultless, ...cut.scope };
    const found = cut.broken.map(([what, changes, commands]) => {
      const pools = [pool(...commands)];
      expect(judge(cut.program, text, pools, scope).verdict, what).toBe('refines');
      return [what, judge(cut.program, changed(text, changes), pools, scope).verdict];
    });
    expect(found).toEqual(cut.broken.map(([what, , , verdict]) => [what, verdict]));
  },
);
