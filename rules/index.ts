/** The rule book. To add a rule, create its folder and list it in `rules`. */

import type { EquationRule, PassRule, Rule } from '../src/optimizer/rewrite/rule.ts';
import type { ServiceRule } from '../src/optimizer/rewrite/services.ts';
import { alias } from './alias/rule.ts';
import { batchCommands } from './batch/commands/rule.ts';
import { decoupleAsymmetric } from './decouple/asymmetric/rule.ts';
import { decoupleAsymmetricPartitioned } from './decouple/asymmetric-partitioned/rule.ts';
import { decoupleCounter } from './decouple/counter/rule.ts';
import { decoupleFunctional } from './decouple/functional/rule.ts';
import { decoupleMonotonic } from './decouple/monotonic/rule.ts';
import { decoupleMutuallyIndependent } from './decouple/mutually-independent/rule.ts';
import { decoupleStateMachine } from './decouple/state-machine/rule.ts';
import { carryKey } from './normalize/carry-key/rule.ts';
import { deadCode } from './normalize/dead-code/rule.ts';
import { edgeTrigger } from './normalize/edge-trigger/rule.ts';
import { fuseClauses } from './normalize/fuse-clauses/rule.ts';
import { joinRigidLast } from './normalize/join-rigid-last/rule.ts';
import { nameEvents } from './normalize/name-events/rule.ts';
import { slowPath } from './normalize/slow-path/rule.ts';
import { partitionBuckets } from './partition/buckets/rule.ts';
import { partitionCoHashing } from './partition/co-hashing/rule.ts';
import { partitionDependencies } from './partition/dependencies/rule.ts';
import { partitionGroups } from './partition/groups/rule.ts';
import { partitionPartial } from './partition/partial/rule.ts';
import { partitionRequests } from './partition/requests/rule.ts';
import { partitionSealing } from './partition/sealing/rule.ts';
import { readMarkers } from './read/markers/rule.ts';
import { relay } from './relay/rule.ts';
import { replicateLattice } from './replicate/lattice/rule.ts';

/** All rules. Passes and refinements are tried in this order. */
export const rules: readonly Rule[] = [
  // Whole-program passes.
  slowPath,
  carryKey,
  replicateLattice,

  // Equations, which expose places to cut a clause or a role.
  joinRigidLast,
  deadCode,
  fuseClauses,
  nameEvents,
  edgeTrigger,

  // Refinements: first decoupling, then partitioning.
  relay,
  alias,
  decoupleMutuallyIndependent,
  decoupleFunctional,
  decoupleCounter,
  decoupleMonotonic,
  decoupleStateMachine,
  decoupleAsymmetric,
  decoupleAsymmetricPartitioned,
  partitionCoHashing,
  partitionDependencies,
  partitionRequests,
  partitionPartial,
  partitionSealing,
];

/** The rules that choose how replicated roles are expanded, before `rules` apply to the result. */
export const serviceRules: readonly ServiceRule[] = [
  batchCommands,
  readMarkers,
  partitionBuckets,
  partitionGroups,
];

export const passes: readonly PassRule[] = rules.filter((rule) => rule.kind === 'program');

export const equations: readonly EquationRule[] = rules.filter((rule) => rule.kind === 'equation');
