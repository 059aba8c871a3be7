/** Finds the keys of the buckets of a program that has no plan. */

import { partitionBuckets } from '../../../../rules/partition/buckets/rule.ts';
import type { Keys } from '../../../language/ir/partition-key.ts';
import type { Checked } from '../../../language/syntax/load.ts';
import { findBucketKeys } from '../../../optimizer/bucket-keys.ts';
import { searchLimits } from '../../../optimizer/rewrite/saturate.ts';
import { saturateServices } from '../../../optimizer/rewrite/services.ts';
import { withSolver } from '../../api/with-solver.ts';

/** Resolves with null if the program's role cannot be partitioned. */
export function bucketKeysOf(checked: Checked): Promise<Keys | null> {
  return withSolver(async (solver) => {
    const options = { solver, limits: searchLimits };
    const { services } = await saturateServices(checked.written, [partitionBuckets], options);
    const candidates = services.flat().flatMap(({ keys }) => (keys === null ? [] : [keys]));
    return findBucketKeys(checked, candidates, solver);
  });
}
