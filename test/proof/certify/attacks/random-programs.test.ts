/** Attacks the certificate checker with random programs. bench/certify.ts runs more. */

import { afterAll, describe, expect, test } from 'vitest';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../../src/proof/smt/solver.ts';
import { soak } from '../../../support/tiers.ts';
import { fuzzSteps } from '../support/fuzz.ts';
import { steppingRules } from '../support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

describe('a step on a random program fits its argument, and refines it if it is certified', () => {
  for (const rule of steppingRules) {
    test(rule.name, soak, async () => {
      for (let seed = 0, steps = 0; steps < 3; seed++) {
        for (const { before, failure } of await fuzzSteps(rule, seed, solver)) {
          expect(failure, printProgram(before)).toBeNull();
          steps += 1;
        }
      }
    });
  }
});
