/** Compares predicted with published throughput for every published plan. */

import type { Work } from '../../src/optimizer/extract/cost-model.ts';
import { busiestRole, type PlanLoad } from './fit.ts';

export interface ComparisonRow {
  readonly name: string;
  readonly use: 'fit' | 'check';
  readonly machines: number;
  /** Commands per second. */
  readonly published: number;
  readonly predicted: number;
  /** Throughput relative to the base program of the same protocol. */
  readonly publishedRatio: number;
  readonly predictedRatio: number;
  readonly bottleneck: string;
}

/** Returns one row per plan. The first plan of each protocol is its base program. */
export function compareWithPublished(
  plans: readonly PlanLoad[],
  costs: Work,
): readonly ComparisonRow[] {
  return plans.map((plan) => {
    const base = plans.find((each) => each.protocol === plan.protocol) ?? plan;
    const busiest = busiestRole(plan, costs);
    const predicted = 1e6 / busiest.microseconds;
    return {
      name: plan.name,
      use: plan.use,
      machines: plan.machines,
      published: plan.commandsPerSecond,
      predicted,
      publishedRatio: plan.commandsPerSecond / base.commandsPerSecond,
      predictedRatio: (predicted * busiestRole(base, costs).microseconds) / 1e6,
      bottleneck: busiest.role,
    };
  });
}
