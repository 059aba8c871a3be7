/** Optimizes the small programs of the advice tests. */

import { publishedModel } from '../../../cost-models/index.ts';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../../src/index.ts';

export async function planOf(text: string, options: OptimizeOptions = {}): Promise<PlanDocument> {
  const result = await optimize(
    { name: 'small.ir', text },
    { model: publishedModel, functions: { work: (x) => x }, ...options },
  );
  if (result.kind === 'err') throw new Error(result.error.map((each) => each.message).join('\n'));
  return result.value.document;
}
