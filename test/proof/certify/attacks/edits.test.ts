/** Attacks the certificate checker with edited plans. bench/certify.ts runs more. */

import { afterAll, describe, expect, test } from 'vitest';
import { createSolver } from '../../../../src/proof/smt/solver.ts';
import { load } from '../../../engine/verify/support.ts';
import { soak } from '../../../support/tiers.ts';
import { checkEdits } from '../support/edits.ts';
import { differenceOf, ruleNamed, steppingRules } from '../support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const representative = 'partition/co-hashing';

describe('an edit of a plan is certified only if it keeps the behaviour', () => {
  const expectSound = async (name: string, editsMax: number): Promise<void> => {
    const edits = await checkEdits(ruleNamed(name), solver, editsMax);
    expect(edits.filter(({ difference }) => difference !== null)).toEqual([]);
    expect(edits.filter(({ status }) => status === 'failed').length).toBeGreaterThan(editsMax / 3);
  };

  test('a small sample', () => expectSound(representative, 4));
  for (const { name } of steppingRules) test(name, soak, () => expectSound(name, 20));

  test('the comparison finds an edit that changes the behaviour', () => {
    const text = ruleNamed(representative).examples.fires[0]?.program ?? '';
    // The edit adds an answer. A missing one could pass for a lost or overtaken message.
    const edited = text.replace('get(c, k), cell(k, x)', 'get(c, k), cell(_, x)');
    expect(differenceOf(load(text), load(edited))).not.toBeNull();
  });
});
