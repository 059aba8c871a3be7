/** Bounded SMT model of `partition/co-hashing`: the key of a fact is some of its columns. */

import * as smt from '../../../src/smt/build.ts';
import type { Obligation } from '../../../src/smt/obligation.ts';
import { boundedPartition, meet, together } from '../../shared/model/partition.ts';
import { hypothesis } from '../../shared/model/runs.ts';

export function boundedCoHashing(): readonly Obligation[] {
  return boundedPartition({
    rule: 'partition/co-hashing',
    hypotheses: [
      hypothesis('co-hashing', 'facts that meet have the same key', [smt.implies(meet, together)]),
    ],
    conditions: ['co-hashing'],
    whole: () => [],
    show: [],
  });
}
