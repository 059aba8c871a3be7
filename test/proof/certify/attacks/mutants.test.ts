/** Attacks the certificate checker with the harmful mutants of the rules. */

import { afterAll, describe, expect, test } from 'vitest';
import { createSolver } from '../../../../src/proof/smt/solver.ts';
import { soakUnless } from '../../../support/tiers.ts';
import { harmfulMutants } from '../support/mutants.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const representative = 'partition/co-hashing';

describe('the checker alone rejects a harmful mutant', () => {
  for (const { kind, rule, what, check } of harmfulMutants) {
    // The other tests in this folder have the condition mutants of the passes and monotonic cuts.
    if (kind === 'condition' && /^normalize|monotonic/.test(rule)) continue;
    test(`${rule}: ${what}`, soakUnless(rule === representative && kind === 'plan'), async () => {
      expect(await check(solver)).not.toBe('certified');
    });
  }
});
