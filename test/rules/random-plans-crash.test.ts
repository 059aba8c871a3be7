/** Every plan that extraction could choose refines its program when a process crashes. */
import { afterAll, test } from 'vitest';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { soak } from '../support/tiers.ts';
import { expectRandomPlansToRefine } from './support/random-plans.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('random plans refine their programs with a crash', soak, () =>
  expectRandomPlansToRefine(1, solver),
);
