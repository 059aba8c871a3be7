/** Finds the keys by which the facts of a replicated role are put into buckets. */

import { serviceRules } from '../../../../rules/index.ts';
import type { Keys } from '../../../language/ir/partition-key.ts';
import { type Checked, withDesign } from '../../../language/syntax/load.ts';
import { searchLimits } from '../../../optimizer/rewrite/saturate.ts';
import { saturateServices } from '../../../optimizer/rewrite/services.ts';
import { certifyKeys } from '../../../proof/certify/design.ts';
import { withSolver } from '../../api/with-solver.ts';

/** Resolves with the first keys that Z3 certifies, or with null if the role cannot be partitioned. */
export function findBucketKeys(checked: Checked, role: string): Promise<Keys | null> {
  return withSolver(async (solver) => {
    const { services } = await saturateServices(checked.written, serviceRules, {
      solver,
      limits: searchLimits,
    });
    for (const keys of new Set(services.flat().map((term) => term.keys))) {
      if (keys === null) continue;
      if (withDesign(checked, { [role]: { isBatched: true, keys } }).kind === 'err') continue;
      const { status } = await certifyKeys(checked.written, role, keys, solver);
      if (status === 'certified') return keys;
    }
    return null;
  });
}
