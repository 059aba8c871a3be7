/**
 * Predicts throughput, latency and price under a cost model, for a profiled program or for a
 * placement that has not been run. Throughput is the rate at which the busiest process saturates.
 */

import { at } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Program } from '../../language/ir/program.ts';
import { machinesOf } from '../../language/ir/size.ts';
import type { Prediction } from '../../language/plan/document.ts';
import type { CriticalPath } from '../../language/plan/load-profile.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import type { PlanForest } from './cheapest-plan.ts';
import { type Measured, roleLoads } from './component-load.ts';
import { type CostModel, timeOf } from './cost-model.ts';
import { pathCost } from './critical-path.ts';
import { costModelMessages } from './messages.ts';
import { placeForest } from './place.ts';

export interface RolePrediction {
  readonly role: string;
  /** Processor time per command on the role's busiest process. */
  readonly microseconds: number;
  /** That process's utilization at the predicted throughput, from 0 to 1. */
  readonly utilization: number;
}

/** The prediction for a deployment, with its breakdown by role. */
export interface Forecast {
  readonly prediction: Prediction;
  readonly machines: number;
  readonly roles: readonly RolePrediction[];
}

/** Predicts a program's performance from its own profile. */
export function predict(measured: Measured, model: CostModel): Forecast {
  const { program, profile } = measured;
  const times = [...roleLoads(measured)].map(([role, { work, functionTime }]) => {
    return { role, microseconds: timeOf(work, model.work) + functionTime };
  });
  // The path was measured in this program, so it needs no extra hops.
  const machines = machinesOf(program);
  return forecast({ program, times, path: profile.path, model, senderOf: () => null, machines });
}

/** Like `predict`, but returns CM0006 if the program has zero cost under the model. */
export function checkedPrediction(
  measured: Measured,
  model: CostModel,
): Result<Forecast, readonly Diagnostic[]> {
  const forecast = predict(measured, model);
  if (forecast.prediction.throughput > 0) return ok(forecast);
  const parameters = { program: measured.program.name, model: model.name };
  return err([costModelMessages.report('CM0006', undefined, parameters)]);
}

/** Predicts a plan's performance from the loads that it was chosen by. */
export function predictForest(forest: PlanForest): Forecast {
  const { searched, path, model } = forest.table;
  const { base } = searched;
  const placed = placeForest(forest.table, forest);
  const { program, roles } = lowerPlacement(base, placed.placement);
  const times = roles.map((role, index) => ({
    role,
    microseconds: at(placed.periods, index) / 1e6,
  }));
  const roleOfClause = new Map<string, string>();
  for (const [index, { clauses }] of placed.placement.components.entries()) {
    for (const { id } of clauses) if (!roleOfClause.has(id)) roleOfClause.set(id, at(roles, index));
  }
  const senderOf = (index: number): string | null => {
    const clause = path?.senders[index - 1];
    return clause === undefined ? null : (roleOfClause.get(clause) ?? null);
  };
  const host = forest.shared && {
    role: forest.shared.bottleneck,
    microseconds: forest.period / 1e6,
  };
  return forecast({ program, times, path, model, senderOf, machines: forest.machines, host });
}

type RoleTime = Omit<RolePrediction, 'utilization'>;

interface ForecastInput {
  readonly program: Program;
  readonly times: readonly RoleTime[];
  readonly path: CriticalPath | null;
  readonly model: CostModel;
  readonly senderOf: (index: number) => string | null;
  readonly machines: number;
  /** The busiest host, if it runs several nodes. */
  readonly host?: RoleTime | undefined;
}

function forecast({
  program,
  times,
  path,
  model,
  senderOf,
  machines,
  host,
}: ForecastInput): Forecast {
  const busiest = host ?? sortedBy(times, ({ microseconds }) => -microseconds)[0];
  const microseconds = busiest?.microseconds ?? 0;
  const timeOfRole = new Map(times.map((each) => [each.role, each.microseconds]));
  const lookups = { timeOf: (role: string) => timeOfRole.get(role) ?? 0, senderOf };
  const latency = path === null ? null : pathCost(program, path, model, lookups);
  return {
    prediction: {
      throughput: microseconds === 0 ? 0 : 1e6 / microseconds,
      ...(latency === null ? {} : { latencyMs: latency.latencyMs }),
      dollarsPerHour: machines * model.dollarsPerMachineHour,
      bottleneck: busiest?.role ?? '',
    },
    machines,
    roles: times.map((each) => ({
      ...each,
      utilization: microseconds === 0 ? 0 : each.microseconds / microseconds,
    })),
  };
}
