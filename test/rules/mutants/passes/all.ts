/** All mutants of whole-program passes. Each is a pass without one of its conditions. */

import { counterexampleMutants } from './counterexamples.ts';
import type { PassMutant } from './mutant.ts';
import { takeOnceMutants } from './take-once.ts';

export const passMutants: readonly PassMutant[] = [...takeOnceMutants, ...counterexampleMutants];
