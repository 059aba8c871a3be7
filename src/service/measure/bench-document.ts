/** The result of `bench` as a `compart/bench@1` document, from which its report is made too. */

import { at } from '../../base/assert.ts';
import { grouped } from '../../base/counted.ts';
import { timeOf } from '../../language/plan/describe.ts';
import type { Deployment, PlanDocument, Prediction } from '../../language/plan/document.ts';
import { processesOf } from '../../language/plan/machines.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import type { CapacityRun } from './capacity.ts';
import type { Comparison, Measured } from './comparison.ts';
import type { HistoryVerdict } from './load-protocol.ts';

export interface BenchSide {
  readonly machines: number;
  readonly processes: number;
  readonly predicted: Prediction & {
    /** CPU time per command at the busiest process of each role, in microseconds. */
    readonly roles: Readonly<Record<string, number>>;
  };
  readonly measured: Measured;
  /** Absent if the run was interrupted before the check. */
  readonly history?: HistoryVerdict;
}

export interface BenchDocument extends Pick<DeploymentOptions, 'batching' | 'durability' | 'seed'> {
  readonly schema: 'compart/bench@1';
  readonly verdict: Comparison['verdict'];
  readonly ratio: Comparison['ratio'] & {
    readonly predicted: number;
    readonly capacityPerProcess: number;
    /**
     * For a partitioned plan: its capacity over that of as many originals as it has groups. Those
     * share nothing, so they are taken to serve that multiple of the measured original.
     */
    readonly capacityPerGroup?: number;
  };
  /** The most groups of any replicated role of the plan. */
  readonly groups: number;
  readonly program: string;
  readonly parameters: Readonly<Record<string, number>>;
  readonly engine: 'node' | 'dfir';
  /** The cost model that chose the plan and made the predictions. */
  readonly model: string;
  readonly rewrites: number;
  /** The `certificate.digest` of the plan, by which `explore` finds its benchmark. */
  readonly plan: string;
  readonly original: BenchSide;
  readonly optimized: BenchSide;
  readonly measured: Pick<Comparison, 'obstacles' | 'notes'> & {
    readonly cores: number;
    /** The fraction of a core that each process had. */
    readonly share: number;
  };
}

export function benchDocument(
  plan: PlanDocument,
  { trials, share }: CapacityRun,
  { verdict, ratio, sides, obstacles, notes }: Comparison,
  {
    batching,
    durability,
    seed,
    engine,
    cores,
  }: DeploymentOptions & Pick<BenchDocument, 'engine'> & { readonly cores: number },
): BenchDocument {
  const predicted = plan.plan.predicted.throughput / plan.original.predicted.throughput;
  const capacityPerProcess =
    (ratio.capacity * processesOf(plan.original.roles)) / processesOf(plan.plan.roles);
  const groups = Math.max(1, ...(plan.plan.groups ?? []).map(({ count }) => count));
  const perGroup = groups > 1 && { capacityPerGroup: ratio.capacity / groups };
  return {
    schema: 'compart/bench@1',
    // Whatever the rounds show, a program is as fast as itself.
    verdict: plan.trace.length === 0 ? 'same' : verdict,
    ratio: { ...ratio, predicted, capacityPerProcess, ...perGroup },
    groups,
    program: plan.program.name,
    parameters: plan.program.parameters,
    engine,
    model: plan.cost.model,
    rewrites: plan.trace.length,
    plan: plan.certificate.digest,
    batching,
    durability,
    seed,
    original: sideOf(plan.original, sides.original, at(trials, 0).history),
    optimized: sideOf(plan.plan, sides.optimized, at(trials, 1).history),
    measured: { cores, share, obstacles, notes },
  };
}

function sideOf(
  deployment: Deployment,
  measured: Measured,
  history: HistoryVerdict | null,
): BenchSide {
  const { machines, predicted, roles } = deployment;
  const times = roles
    .filter(({ utilization }) => utilization !== undefined)
    .map((role) => [role.name, timeOf(deployment, role)] as const);
  return {
    machines,
    processes: processesOf(roles),
    predicted: { ...predicted, roles: Object.fromEntries(times) },
    measured,
    ...(history === null ? {} : { history }),
  };
}

/** States the ratio of the capacities with its confidence interval. */
export function verdictSentence({ program, ratio, rewrites }: BenchDocument): string {
  const [low, high] = (ratio.interval ?? []).map((bound) => bound.toFixed(2));
  const interval = low === undefined ? '' : ` (95 % interval ${low} to ${high})`;
  const subject =
    rewrites === 0 ? `${program} is unchanged; its copy serves` : `The plan of ${program} serves`;
  return `${subject} ${ratio.capacity.toFixed(2)}x the original's commands${interval}.`;
}

/** States what the check of a history found. */
export function historyText(history: BenchSide['history']): string {
  if (history === undefined) return 'not checked, because the run was interrupted';
  const { commands, lost, duplicated, verdict, object, problem } = history;
  const isConsistent = verdict === 'linearizable' && object === 'request';
  const counts = `${grouped(commands)} commands, ${lost} lost, ${duplicated} duplicated`;
  const outcome = isConsistent ? 'consistent replies' : verdict;
  return `${outcome}; ${counts}${problem === null ? '' : `; ${problem}`}`;
}
