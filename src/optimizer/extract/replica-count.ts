/**
 * Chooses the number of replicas. The number is part of the program that the replication
 * pass produces, so each candidate needs a search of its own.
 */

import { compareNumbers, sorted } from '../../base/order.ts';
import type { Result } from '../../base/result.ts';
import type { UncheckedPlan } from '../../language/plan/document.ts';
import type { Extracted } from './extract.ts';
import { isBetter } from './if-cheaper.ts';

/** Gossip grows with the square of the number of replicas, and so does the time to profile it. */
const replicasMax = 32;

interface Outcome {
  readonly document: UncheckedPlan;
  readonly extracted: Extracted;
  readonly reached: boolean;
}

/**
 * Returns the best plan for any number of replicas. `single` is the best plan without replication.
 * More replicas make more reads stale, so they must be faster, or as fast on fewer machines.
 */
export async function bestReplicaCount<Found extends Outcome>(
  single: Found,
  search: (replicas: number) => Promise<Result<Found, unknown>>,
  signal?: AbortSignal,
): Promise<Found> {
  const { request, machinesMax, isCapped } = single.extracted;
  const { machines, roles, predicted } = single.document.original;
  const members = roles.find(({ name }) => name === predicted.bottleneck)?.of ?? 1;
  const spare = isCapped ? Math.floor((machinesMax - machines) / members) : replicasMax;
  const most = Math.min(spare + 1, replicasMax);
  // One process fewer leaves room for a relay, or for the rest of the role.
  const counts = [2, 4, 8, 16, Math.floor(most / 2), most - 1, most];
  const possible = counts.filter((count) => count >= 2 && count <= most);
  const found = [single];
  let pending = [...sorted(new Set(possible), compareNumbers)];
  let tooFew = 1;
  let enough = Number.POSITIVE_INFINITY;
  while (!signal?.aborted) {
    const count = pending.shift();
    if (count === undefined) break;
    const next = await search(count);
    if (next.kind === 'err') continue;
    found.push(next.value);
    if (request.target !== null && next.value.reached) enough = count;
    else tooFew = count;
    // Once a target is reached, bisection finds the fewest replicas that reach it.
    if (Number.isFinite(enough)) pending = enough - tooFew > 1 ? [(tooFew + enough) >> 1] : [];
  }
  return bestOf(single, found);
}

/** Returns the best of the plans that beat `single`, or `single` if there is none. */
function bestOf<Found extends Outcome>(single: Found, found: readonly Found[]): Found {
  const { request } = single.extracted;
  const throughputOf = ({ document }: Found): number => document.plan.predicted.throughput;
  const wantsThroughput = request.objective === 'throughput' && request.target === null;
  const gains = found.filter(
    (each) =>
      isBetter(each, single, request) &&
      (!wantsThroughput || throughputOf(each) >= throughputOf(single)),
  );
  // These plans have the same clauses, so we assume that the model errs alike for all of them.
  const exact = { ...request, model: { ...request.model, tolerance: 0.05 } };
  let best = gains[0] ?? single;
  for (const each of gains) if (isBetter(each, best, exact)) best = each;
  return best;
}
