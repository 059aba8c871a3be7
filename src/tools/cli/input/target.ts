/** Finds out what a plan or a program means to a managed deployment. */

import { printProgram } from '../../../language/ir/print/program.ts';
import { isReplicated } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { codecMessages } from '../../../language/plan/messages.ts';
import { bucketsOf, onlyRoleOf } from '../../../language/replication/movable.ts';
import type { Target } from '../../../service/manage/release.ts';
import { otherDirectory } from '../../api/directory.ts';
import type { Texts } from '../../api/load.ts';
import { targetOfPlan, targetOfProgram, targetWithoutKeys } from '../../api/target.ts';
import { type Failure, inputError } from '../failure.ts';

/** A loaded program, or a plan with its document. */
export interface Deployable {
  readonly texts: Texts;
  readonly document?: PlanDocument;
}

/** Resolves with the reason if there can only be a fixed deployment. */
export async function targetOf({ texts, document }: Deployable): Promise<Target | string> {
  const { original, running } = texts;
  // The optimizer adds buckets only beside a log. Without one, an unchanged plan stands for its program.
  const isProgram = (): boolean =>
    !isReplicated(original.written) &&
    printProgram(running.program) === printProgram(original.program);
  if (document !== undefined && !isProgram()) return targetOfPlan(texts, document);
  const buckets = bucketsOf(original.written, {});
  if (buckets.kind === 'err') return buckets.error;
  if (onlyRoleOf(original.written) === null) return targetWithoutKeys(original);
  // Only this search needs the solver.
  const { searchBuckets } = await import('./buckets.ts');
  return targetOfProgram(original, await searchBuckets(original));
}

/** A fixed deployment can never become managed, so it must not stand in for an edited or outdated plan. */
export function refuseOtherDirectory(first: Target | string, file: string): Failure | null {
  if (first !== otherDirectory) return null;
  const [found, expected] = ['another text', 'the one that this compiler ships'];
  return inputError(
    codecMessages.report('PL0107', undefined, { file, field: 'directory', found, expected }),
  );
}
