/** Completes the optimizer's plan with its directory. The optimizer itself reads no shipped file. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { ok, type Result } from '../../base/result.ts';
import { type Optimized, type OptimizeRequest, optimize } from '../../optimizer/optimize.ts';
import { directoryFor } from './directory.ts';

/** Like `optimize`. Only a plan with buckets gets a directory. */
export async function optimizeWithDirectory(
  request: OptimizeRequest,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const result = await optimize(request);
  if (result.kind === 'err' || !result.value.hasBuckets) return result;
  const { document } = result.value;
  return ok({ ...result.value, document: { ...document, directory: directoryFor(document).text } });
}
