/** Explains in words why the second-best plan ranks below the best. */

import type { CostRequest, PlanRole, Prediction } from './document.ts';
import { nodeCount } from './machines.ts';

export interface RankedPlan {
  readonly machines: number;
  readonly predicted: Prediction;
  readonly roles: readonly Omit<PlanRole, 'clauses'>[];
}

/** Returns a phrase such as `1 machine more for the same throughput`. */
export function explainRunnerUp(chosen: RankedPlan, other: RankedPlan, cost: CostRequest): string {
  const { objective, target } = cost;
  const [best, second] = [chosen.predicted, other.predicted];
  const slower = objective === 'latency' ? moreLatency(best, second) : lessThroughput(best, second);
  if (slower !== null) return slower;
  const more = other.machines - chosen.machines;
  const gain = gainWithinTolerance(best, second, cost);
  const isFaster = second.throughput > best.throughput;
  if (more <= 0 && isFaster && nodeCount(other.roles) > nodeCount(chosen.roles)) {
    return `more nodes for ${gain ?? 'a gain'}, which is within the cost model's tolerance`;
  }
  if (more <= 0) return `as good, with ${describeRoleDifferences(chosen.roles, other.roles)}`;
  const machines = `${more} ${more === 1 ? 'machine' : 'machines'} more`;
  if (gain !== null) return `${machines} for ${gain}, which is within the cost model's tolerance`;
  if (target !== undefined) return `${machines} to reach the target`;
  return objective === 'machines' || objective === 'dollars'
    ? machines
    : `${machines} for the same ${objective}`;
}

/**
 * Describes the runner-up's gain, such as `0.1% more throughput`, or returns null if it has none. A
 * better plan ranks second only if its gain is within the cost model's tolerance.
 */
function gainWithinTolerance(
  best: Prediction,
  second: Prediction,
  { objective, target }: CostRequest,
): string | null {
  const { latencyMs: before = 0 } = best;
  const { latencyMs: after = 0 } = second;
  if (objective === 'latency') return describeGain((before - after) / before, 'less latency');
  if (objective !== 'throughput' || target !== undefined) return null;
  return describeGain((second.throughput - best.throughput) / best.throughput, 'more throughput');
}

function describeGain(gain: number, text: string): string | null {
  if (!Number.isFinite(gain) || gain < 1e-9) return null;
  return gain < 0.0005 ? `marginally ${text}` : `${(gain * 100).toFixed(1)}% ${text}`;
}

function lessThroughput(best: Prediction, second: Prediction): string | null {
  return describeLoss((best.throughput - second.throughput) / best.throughput, 'less throughput');
}

function moreLatency(
  { latencyMs: best }: Prediction,
  { latencyMs: second }: Prediction,
): string | null {
  return best === undefined || second === undefined
    ? null
    : describeLoss((second - best) / best, 'more latency');
}

/** Describes a relative loss. Returns null if there is none beyond rounding error. */
function describeLoss(difference: number, text: string): string | null {
  if (!Number.isFinite(difference) || difference < 1e-9) return null;
  return difference < 0.01 ? `slightly ${text}` : `${Math.round(difference * 100)}% ${text}`;
}

/** Describes how two plans with the same figures differ. */
function describeRoleDifferences(chosen: RankedPlan['roles'], other: RankedPlan['roles']): string {
  const names = (roles: RankedPlan['roles']): readonly string[] => roles.map((role) => role.name);
  const added = names(other).filter((name) => !names(chosen).includes(name));
  if (added.length > 0) return `${added.join(', ')} in place of other components`;
  const keyed = other.filter((role) => {
    const same = chosen.find((each) => each.name === role.name);
    return same !== undefined && same.partitionKey.join() !== role.partitionKey.join();
  });
  if (keyed.length === 0) return 'the same roles with the clauses assigned differently';
  return keyed
    .map((role) => `${role.name} partitioned by ${role.partitionKey.join(', ')}`)
    .join('; ');
}
