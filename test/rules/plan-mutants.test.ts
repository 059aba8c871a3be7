/**
 * Plan mutants that come with their own programs: the refinement checker accepts each generated
 * plan and rejects every mutant of it.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { checkPlan, commandSet } from '../engine/verify/support.ts';
import { soak } from '../support/tiers.ts';
import { passPlanMutants } from './broken-plans/passes.ts';
import { applyChanges, planBy } from './broken-plans/plan.ts';
import { protocolPlanMutants } from './broken-plans/protocols.ts';
import { refinementPlanMutants } from './broken-plans/refinements.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const faultless = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

test.each([...refinementPlanMutants, ...passPlanMutants, ...protocolPlanMutants])(
  '$rule: the plan refines the original, and its mutants do not',
  soak,
  async (mutants) => {
    const rule = defined(
      rules.find((each) => each.name === mutants.rule),
      'the mutant names an existing rule',
    );
    const text = await planBy(rule, mutants.program, solver)();
    const scope = { ...faultless, ...mutants.scope };
    const found = mutants.broken.map(([what, changes, commands]) => {
      const pools = [commandSet(...commands)];
      expect(checkPlan(mutants.program, text, pools, scope).verdict, what).toBe('refines');
      return [what, checkPlan(mutants.program, applyChanges(text, changes), pools, scope).verdict];
    });
    expect(found).toEqual(mutants.broken.map(([what, , , verdict]) => [what, verdict]));
  },
);
