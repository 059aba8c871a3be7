/** Finds out what a plan or a program means to a managed deployment. */

import { err, ok, type Result } from '../../../base/result.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { codecMessages } from '../../../language/plan/messages.ts';
import { bucketsOf, onlyRoleOf } from '../../../language/replication/movable.ts';
import { type Checked, expandWithoutKeys } from '../../../language/syntax/load.ts';
import type { Target } from '../../../service/manage/release.ts';
import type { Texts } from '../../api/load.ts';
import { targetOfPlan, targetOfProgram } from '../../api/target.ts';
import { withMoveTemplates } from '../../api/templates.ts';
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
  if (document === undefined) return ok(await withBuckets(texts.original));
  const target = targetOfPlan(texts, document);
  if (typeof target === 'string' || target.directory.text === document.directory) return ok(target);
  const [found, expected] = ['another text', 'the one that this compiler ships'];
  const facts = { file, field: 'directory', found, expected };
  return err(inputError(codecMessages.report('PL0107', undefined, facts)));
}

async function withBuckets(program: Checked): Promise<Target | string> {
  const buckets = bucketsOf(program.written, {});
  if (buckets.kind === 'err') return buckets.error;
  const original = withMoveTemplates(program);
  if (onlyRoleOf(original.written) === null)
    return targetOfProgram(original, expandWithoutKeys(original));
  // Only this search needs the solver.
  const { searchBuckets } = await import('./buckets.ts');
  return targetOfProgram(original, await searchBuckets(original));
}
