/** Finds out what a plan or a program means to a managed deployment. */

import type { PlanDocument } from '../../../language/plan/document.ts';
import { bucketsOf, onlyRoleOf } from '../../../language/replication/movable.ts';
import type { Target } from '../../../service/manage/release.ts';
import type { Texts } from '../../api/load.ts';
import { targetOfPlan, targetOfProgram, targetWithoutKeys } from '../../api/target.ts';

/** A loaded program, or a plan with its document. */
export interface Deployable {
  readonly texts: Texts;
  readonly document?: PlanDocument;
}

/** Resolves with the reason if there can only be a fixed deployment. */
export async function targetOf({ texts, document }: Deployable): Promise<Target | string> {
  if (document !== undefined) return targetOfPlan(texts, document);
  const { original } = texts;
  const buckets = bucketsOf(original.written, {});
  if (buckets.kind === 'err') return buckets.error;
  if (onlyRoleOf(original.written) === null) return targetWithoutKeys(original);
  // Only this search needs the solver.
  const { searchBuckets } = await import('./buckets.ts');
  return targetOfProgram(original, await searchBuckets(original));
}
