/** Finds out what a plan or a program means to a managed deployment. */

import { err, ok, type Result } from '../../../base/result.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import { isReplicated } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { codecMessages } from '../../../language/plan/messages.ts';
import { bucketsOf, onlyRoleOf } from '../../../language/replication/movable.ts';
import type { Checked } from '../../../language/syntax/load.ts';
import type { Target } from '../../../service/manage/release.ts';
import type { Texts } from '../../api/load.ts';
import { targetOfPlan, targetOfProgram, targetWithoutKeys } from '../../api/target.ts';
import { type Failure, inputError } from '../failure.ts';

/** A loaded program, or a plan with its document. */
export interface Deployable {
  readonly texts: Texts;
  readonly document?: PlanDocument;
}

/**
 * Resolves with the reason if there can only be a fixed deployment. A plan with another directory is an
 * error instead, because a fixed deployment can never become managed.
 */
export async function targetOf(
  { texts, document }: Deployable,
  file: string,
): Promise<Result<Target | string, Failure>> {
  if (document === undefined || standsForProgram(texts))
    return ok(await withBuckets(texts.original));
  const target = targetOfPlan(texts, document);
  if (typeof target === 'string' || target.directory.text === document.directory) return ok(target);
  const [found, expected] = ['another text', 'the one that this compiler ships'];
  const facts = { file, field: 'directory', found, expected };
  return err(inputError(codecMessages.report('PL0107', undefined, facts)));
}

/** The optimizer adds buckets only beside a log. Without one, an unchanged plan stands for its program. */
function standsForProgram({ original, running }: Texts): boolean {
  if (isReplicated(original.written)) return false;
  return printProgram(running.program) === printProgram(original.program);
}

async function withBuckets(original: Checked): Promise<Target | string> {
  const buckets = bucketsOf(original.written, {});
  if (buckets.kind === 'err') return buckets.error;
  if (onlyRoleOf(original.written) === null) return targetWithoutKeys(original);
  // Only this search needs the solver.
  const { searchBuckets } = await import('./buckets.ts');
  return targetOfProgram(original, await searchBuckets(original));
}
