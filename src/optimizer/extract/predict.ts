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
import { GATEWAY, type Prediction } from '../../language/plan/document.ts';
import type { CriticalPath } from '../../language/plan/load-profile.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import type { PlanForest } from './cheapest-plan.ts';
import { type Measured, roleLoads } from './component-load.ts';
import { type CostModel, gatewayTimeOf, timeOf } from './cost-model.ts';
import { pathCost } from './critical-path.ts';
import { costModelMessages } from './messages.ts';
import { placeForest } from './place.ts';

export interface RolePrediction {
  readonly role: string;
  /** Processor time per command on the role's busiest process. */
  readonly microseconds: number;
  /** That process's utilization at the predicted throughput, from 0 to 1. */
  readonly utilization: number;
  /** The same for the busiest host that runs the role, if nodes share hosts. */
  readonly hostUtilization?: number;
}

/** The prediction for a deployment, with its breakdown by role. */
export interface Forecast {
  readonly prediction: Prediction;
  readonly machines: number;
  readonly roles: readonly RolePrediction[];
  /** The time per command of the busiest host, in microseconds. */
  readonly periodUs: number;
  /** The time for which a command is in flight while others are too, without queues, in milliseconds. */
  readonly responseMs: number;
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
  const { searched, path, model, isBatched = false } = forest.table;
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
  return forecast({
    program,
    times,
    path,
    model,
    senderOf,
    machines: forest.machines,
    host,
    hostCosts: forest.shared?.hostCosts,
    isBatched,
  });
}

type RoleTime = Pick<RolePrediction, 'role' | 'microseconds'>;

interface ForecastInput {
  readonly program: Program;
  readonly times: readonly RoleTime[];
  readonly path: CriticalPath | null;
  readonly model: CostModel;
  readonly senderOf: (index: number) => string | null;
  readonly machines: number;
  /** The busiest host, if it runs several nodes. */
  readonly host?: RoleTime | undefined;
  /** By role: the picoseconds per command of its busiest host. */
  readonly hostCosts?: ReadonlyMap<string, number> | undefined;
  readonly isBatched?: boolean;
}

function forecast(input: ForecastInput): Forecast {
  const { times, model, machines, host, hostCosts } = input;
  const gateway = { role: GATEWAY, microseconds: gatewayTimeOf(model) };
  const busiest =
    host ??
    at(
      sortedBy([...times, gateway], ({ microseconds }) => -microseconds),
      0,
    );
  const { latencyMs, responseMs } = delaysOf(input);
  const { clients = Infinity } = model.load ?? {};
  const microseconds = busiest.microseconds + (1000 * responseMs) / clients;
  const shareOf = (time: number): number => (microseconds === 0 ? 0 : time / microseconds);
  return {
    prediction: {
      throughput: microseconds === 0 ? 0 : 1e6 / microseconds,
      ...(latencyMs !== null && { latencyMs }),
      dollarsPerHour: machines * model.dollarsPerMachineHour,
      bottleneck: busiest.role,
    },
    machines,
    roles: times.map((each) => ({
      ...each,
      utilization: shareOf(each.microseconds),
      ...(hostCosts && { hostUtilization: shareOf((hostCosts.get(each.role) ?? 0) / 1e6) }),
    })),
    periodUs: busiest.microseconds,
    responseMs,
  };
}

/** The latency is null if no command is answered. */
function delaysOf({ program, times, path, model, senderOf, host, isBatched }: ForecastInput) {
  if (path === null) return { latencyMs: null, responseMs: 0 };
  const timeOfRole = new Map(times.map((each) => [each.role, each.microseconds]));
  const lookups = { timeOf: (role: string) => timeOfRole.get(role) ?? 0, senderOf };
  const pathMs = pathCost(program, path, model, lookups).latencyMs;
  const roundTripMs = 2 * model.latency.hopMs;
  // A gateway on a host of its own adds a hop in each direction.
  const relayMs = model.load?.via === 'http' && host === undefined ? roundTripMs : 0;
  const latencyMs = pathMs + relayMs + gatewayTimeOf(model) / 1000;
  // A batch waits for the log's round of the one before it, which has no hop of a client.
  return { latencyMs, responseMs: latencyMs + (isBatched ? pathMs - roundTripMs : 0) };
}
