/** Loads the autoscaler's new plan in a process of its own, so that a controller needs no compiler. */

import type { PlanDocument } from '../../../../language/plan/document.ts';
import type { Target } from '../../../../service/manage/release.ts';
import { apart } from '../../../../service/runtime/supervisor/apart.ts';

/** Rejects if the plan cannot be applied. `name` is that of the running program. */
async function load(document: PlanDocument, name: string): Promise<Target> {
  const { loadPlan } = await import('../../../api/load.ts');
  const { targetOfPlan } = await import('../../../api/target.ts');
  const plan = loadPlan({ ...document, program: { ...document.program, name } }, name);
  if (plan.kind === 'err')
    throw new Error(`the new plan does not load: ${plan.error.diagnostics[0]?.message}`);
  const target = targetOfPlan(plan.value.texts, plan.value.document);
  if (typeof target === 'string')
    throw new Error(`the new plan cannot be applied, because ${target}`);
  return target;
}

export const targetApart: typeof load = apart(import.meta.url, 'plan-loader', load);
