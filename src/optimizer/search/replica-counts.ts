/**
 * Chooses the numbers of replicas to try. The number is part of the program that the replication pass
 * produces, so each has a branch of its own.
 */

import { compareNumbers, sorted } from '../../base/order.ts';
import { membersOf } from '../../language/ir/size.ts';
import type { Measured } from '../extract/component-load.ts';
import { type ExtractRequest, isCapped, machineCap } from '../extract/extract.ts';
import { predict } from '../extract/predict.ts';

/** Gossip grows with the square of the number of replicas, and so does the time to profile it. */
const replicasMax = 32;

/** Calls `search` for a sample of the numbers that fit. It resolves with whether they reach a target. */
export async function sampleReplicaCounts(
  original: Measured,
  request: ExtractRequest & { readonly signal?: AbortSignal },
  search: (replicas: number) => Promise<boolean>,
): Promise<void> {
  const { machines, prediction } = predict(original, request.model);
  const members = membersOf(original.program, prediction.bottleneck);
  const room = isCapped(request) ? machineCap(request, machines) - machines : Infinity;
  const most = Math.min(Math.floor(room / members) + 1, replicasMax);
  // One process fewer leaves room for a relay, or for the rest of the role.
  const counts = [2, 4, 8, 16, Math.floor(most / 2), most - 1, most];
  const possible = counts.filter((count) => count >= 2 && count <= most);
  let pending = [...sorted(new Set(possible), compareNumbers)];
  let tooFew = 1;
  let enough = Infinity;
  while (!request.signal?.aborted) {
    const count = pending.shift();
    if (count === undefined) break;
    if (await search(count)) enough = count;
    else tooFew = count;
    // Once a target is reached, bisection finds the fewest replicas that reach it.
    if (enough < Infinity) pending = enough - tooFew > 1 ? [(tooFew + enough) >> 1] : [];
  }
}
