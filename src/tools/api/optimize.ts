/** Supplies what a plan needs of the shipped files: templates, proofs and the directory. The optimizer itself reads none. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { ok, type Result } from '../../base/result.ts';
import { type Optimized, optimize } from '../../optimizer/optimize.ts';
import type { OptimizeRequest } from '../../optimizer/search/request.ts';
import { openLinks } from './chain-proofs.ts';
import { directoryFor } from './directory.ts';
import { withMoveTemplates } from './templates.ts';

/** Like `optimize`. Only a plan with buckets gets a directory. */
export async function optimizeWithDirectory(
  request: OptimizeRequest,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const result = await optimize({
    ...request,
    withMoveTemplates,
    openLinks: (...plan) => openLinks(...plan, request.localRecords),
  });
  if (result.kind === 'err' || !result.value.hasBuckets) return result;
  const { document } = result.value;
  return ok({ ...result.value, document: { ...document, directory: directoryFor(document).text } });
}
