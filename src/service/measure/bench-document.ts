/** The result of `bench` as a `compart/bench@1` document, from which its report is made too. */

import { at } from '../../base/assert.ts';
import { grouped } from '../../base/counted.ts';
import { timeOf } from '../../language/plan/describe.ts';
import type { Deployment, PlanDocument, Prediction } from '../../language/plan/document.ts';
import { nodeCount } from '../../language/plan/machines.ts';
import { isChanged } from '../../language/plan/wording.ts';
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
  /** True if the plan ran with its directory and its controller. */
  readonly isManaged: boolean;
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

const withoutHttp = 'the predictions include HTTP, but these clients bypassed the gateway';

export function benchDocument(
  plan: PlanDocument,
  { trials, share }: CapacityRun,
  { verdict, ratio, sides, obstacles, notes }: Comparison,
  {
    batching,
    durability,
    seed,
    engine,
    isManaged,
    cores,
  }: DeploymentOptions & Pick<BenchDocument, 'engine' | 'isManaged'> & { readonly cores: number },
): BenchDocument {
  const predicted = plan.plan.predicted.throughput / plan.original.predicted.throughput;
  const original = sideOf(plan.original, sides.original, at(trials, 0).history);
  const optimized = sideOf(plan.plan, sides.optimized, at(trials, 1).history);
  const capacityPerProcess = (ratio.capacity * original.processes) / optimized.processes;
  const groups = Math.max(1, ...(plan.plan.groups ?? []).map(({ count }) => count));
  const perGroup = groups > 1 && { capacityPerGroup: ratio.capacity / groups };
  return {
    schema: 'compart/bench@1',
    // Whatever the rounds show, a program is as fast as itself.
    verdict: isChanged(plan) ? verdict : 'same',
    ratio: { ...ratio, predicted, capacityPerProcess, ...perGroup },
    groups,
    program: plan.program.name,
    parameters: plan.program.parameters,
    engine,
    isManaged,
    model: plan.cost.model,
    rewrites: plan.trace.length,
    plan: plan.certificate.digest,
    batching,
    durability,
    seed,
    original,
    optimized,
    measured: {
      cores,
      share,
      obstacles,
      notes: [...notes, ...(plan.cost.via ? [withoutHttp] : [])],
    },
  };
}

function sideOf(
  deployment: Deployment,
  measured: Measured,
  history: HistoryVerdict | null,
): BenchSide {
  const { machines, predicted, roles, processes = nodeCount(roles) } = deployment;
  const priced = roles.filter(({ utilization }) => utilization !== undefined);
  const times = priced.map(({ name, utilization = 0, hostUtilization = utilization }) => {
    return [name, timeOf(deployment, { utilization: hostUtilization })] as const;
  });
  return {
    machines,
    processes,
    predicted: { ...predicted, roles: Object.fromEntries(times) },
    measured,
    ...(history === null ? {} : { history }),
  };
}

/** States the ratio of the capacities with its confidence interval. */
export function verdictSentence({
  program,
  ratio,
  rewrites,
  original,
  optimized,
}: BenchDocument): string {
  const [low, high] = (ratio.interval ?? []).map((bound) => bound.toFixed(2));
  const interval = low === undefined ? '' : ` (95 % interval ${low} to ${high})`;
  const subject =
    rewrites === 0 && optimized.processes === original.processes
      ? `${program} is unchanged; its copy serves`
      : `The plan of ${program} serves`;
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
