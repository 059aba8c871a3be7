/**
 * All lemma cases. Each has the obligations of a lemma on small clauses, and their expected
 * verdicts.
 */

import { coPartitions } from './cases/co-partition.ts';
import { functionalDependencies } from './cases/functional-dependency.ts';
import { lattices } from './cases/lattice.ts';
import type { LemmaCase } from './cases/vocabulary.ts';

export const lemmaCases: readonly LemmaCase[] = [
  ...functionalDependencies,
  ...coPartitions,
  ...lattices,
];
