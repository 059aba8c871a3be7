/** Chooses the keys by which the facts of a replicated role are put into buckets. */

import type { Keys } from '../language/ir/partition-key.ts';
import { onlyRoleOf } from '../language/replication/movable.ts';
import { type Checked, withDesign } from '../language/syntax/load.ts';
import { certifyKeys } from '../proof/certify/design.ts';
import type { Solver } from '../proof/smt/solver.ts';

/** Resolves with the first candidate that Z3 certifies, or with null if the role needs one bucket. */
export async function findBucketKeys(
  checked: Checked,
  candidates: readonly Keys[],
  solver: Solver,
): Promise<Keys | null> {
  const role = onlyRoleOf(checked.written);
  if (role === null) return null;
  for (const keys of candidates) {
    const design = { [role]: { isBatched: false, keys, hasGroups: false } };
    if (withDesign(checked, design).kind === 'err') continue;
    const { status } = await certifyKeys(checked.written, role, keys, solver);
    if (status === 'certified') return keys;
  }
  return null;
}
