import type { Rule } from '../src/rewrite/rule.ts';
import { alias } from './alias/rule.ts';
import { decoupleAsymmetric } from './decouple/asymmetric/rule.ts';
import { decoupleAsymmetricPartitioned } from './decouple/asymmetric-partitioned/rule.ts';
import { decoupleFunctional } from './decouple/functional/rule.ts';
import { decoupleMonotonic } from './decouple/monotonic/rule.ts';
import { decoupleMonotonicParts } from './decouple/monotonic-parts/rule.ts';
import { decoupleMutuallyIndependent } from './decouple/mutually-independent/rule.ts';
import { decoupleStateMachine } from './decouple/state-machine/rule.ts';
import { equations, programRules } from './normalize/index.ts';
import { partitionCoHashing } from './partition/co-hashing/rule.ts';
import { partitionDependencies } from './partition/dependencies/rule.ts';
import { partitionPartial } from './partition/partial/rule.ts';
import { partitionSealing } from './partition/sealing/rule.ts';
import { relay } from './relay/rule.ts';

/** All rules: program rules come before the search; equations open cuts, refinements make parts, partitioning comes last. */
export const rules: readonly Rule[] = [
  ...programRules,
  ...equations,
  relay,
  alias,
  decoupleMutuallyIndependent,
  decoupleFunctional,
  decoupleMonotonic,
  decoupleMonotonicParts,
  decoupleStateMachine,
  decoupleAsymmetric,
  decoupleAsymmetricPartitioned,
  partitionCoHashing,
  partitionDependencies,
  partitionPartial,
  partitionSealing,
];

/** What plans are made of unless somebody asks for more: every condition is proved, and the judge can search their runs. */
export const provedRules: readonly Rule[] = rules.filter(
  (rule) => rule.kind !== 'program' || rule.taken !== 'on-request',
);
