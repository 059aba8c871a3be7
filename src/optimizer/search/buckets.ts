/** Chooses the keys by which the facts of a replicated role are put into buckets. */

import { directDesign } from '../../language/ir/design.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import { onlyRoleOf } from '../../language/replication/movable.ts';
import {
  type Checked,
  type Designed,
  expandWithoutKeys,
  withDesign,
} from '../../language/syntax/load.ts';
import { certifyKeys } from '../../proof/certify/design.ts';
import type { Solver } from '../../proof/smt/solver.ts';

/** Expands the direct design with the first keys that Z3 certifies, or else without keys. */
export async function expandWithBuckets(
  checked: Checked,
  candidates: readonly Keys[],
  solver: Solver,
): Promise<Designed> {
  const { written } = checked;
  const role = onlyRoleOf(written);
  if (role === null) return expandWithoutKeys(checked);
  for (const keys of candidates) {
    const designed = withDesign(checked, directDesign(written, keys));
    if (designed.kind === 'err') continue;
    const { status } = await certifyKeys(written, role, { keys }, solver);
    if (status === 'certified') return designed.value;
  }
  return expandWithoutKeys(checked);
}
