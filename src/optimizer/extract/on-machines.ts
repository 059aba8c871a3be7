/**
 * Plans for whole machines. Extraction counts hosts, so its "machines" are cores. This module
 * translates the request, and then the result.
 */

import { defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { Program } from '../../language/ir/program.ts';
import { describeRoles } from '../../language/plan/describe.ts';
import type {
  DeploymentSummary,
  FrontierPoint,
  UncheckedPlan,
} from '../../language/plan/document.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import { type Hardware, placeOnMachines } from '../../language/plan/machines.ts';
import { type Subject, survivalOf } from '../../language/plan/survival.ts';
import type { PlanForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import {
  type Extracted,
  type ExtractRequest,
  extractPlan,
  isCapped,
  machineCap,
} from './extract.ts';
import { costModelMessages } from './messages.ts';
import { placeForest } from './place.ts';
import type { PlanTable } from './plan-table.ts';

/** The machines that a plan may use. */
export interface Cluster extends Hardware {
  /** Null if any number of machines may be used to reach a target. */
  readonly machines: number | null;
}

type Layout = Required<Pick<Hardware, 'cores' | 'zones'>>;

/** Returns the machine limit, which by default is a multiple of the machines of the original. */
export function machineLimit(
  original: Program,
  request: ExtractRequest,
  layout: Layout,
): number | null {
  const needed = placeOnMachines(describeRoles(original), { ...layout, spares: new Map() }).length;
  return isCapped(request) ? machineCap(request, needed) : null;
}

/** Returns CM0007 if no placement on this many machines keeps all members apart, and otherwise null. */
export function findShortage(program: Program, machines: number): Diagnostic | null {
  const [widest] = sortedBy(describeRoles(program), ({ of }) => -of);
  if (widest === undefined || widest.of <= machines) return null;
  const parameters = { program: program.name, machines, role: widest.origin, members: widest.of };
  return costModelMessages.report('CM0007', undefined, parameters);
}

/** Returns CM0008 if the program would not survive the loss of a zone, and otherwise null. */
export function findZoneShortage(checked: Subject, zones: number): Diagnostic | null {
  const { zones: survived, limitedBy } = survivalOf(checked, zones);
  if (survived !== 0) return null;
  let enough = zones;
  while (limitedBy.length === 0 && survivalOf(checked, enough).zones === 0) enough += 1;
  return costModelMessages.report('CM0008', undefined, { zones, enough, limitedBy });
}

/** Returns the number of whole machines that a plan needs. */
export function machinesFor(forest: PlanForest, hardware: Hardware): number {
  if (hardware.cores === 1) return forest.machines;
  if (forest.shared !== undefined) return forest.shared.placement.length;
  const { placement } = placeForest(forest.table, forest);
  const { program } = lowerPlacement(forest.table.searched.base, placement);
  return placeOnMachines(describeRoles(program), hardware).length;
}

/** Extracts ever smaller plans, until one can be placed on the cluster. Some plan can. */
export function* extractFitting(
  tables: readonly PlanTable[],
  given: Measured,
  request: ExtractRequest,
  cluster: Cluster,
): TimeSliced<Extracted> {
  const fits = (forest: PlanForest): boolean =>
    cluster.machines === null || machinesFor(forest, cluster) <= cluster.machines;
  let found = yield* extractPlan(tables, given, request);
  while (found.reached && !fits(found.forest)) {
    const smaller = { ...request, machinesMax: found.forest.machines - 1 };
    // Another plan with as many processes might fit.
    found = { ...(yield* extractPlan(tables, given, smaller)), optimal: false };
  }
  return found;
}

/** Adds the placements of the original and the plan, unless they have one. */
export function withPlacements(document: UncheckedPlan, hardware: Hardware): UncheckedPlan {
  const placed = <D extends DeploymentSummary>(deployment: D) => {
    // A file has the placement last.
    const { placement: _, ...rest } = deployment;
    return { ...rest, placement: placementOf(deployment, hardware) };
  };
  return { ...document, original: placed(document.original), plan: placed(document.plan) };
}

function placementOf({ placement, roles }: DeploymentSummary, hardware: Hardware) {
  return placement ?? placeOnMachines(roles, hardware);
}

/** Restates all machine counts and prices of a document for machines with several cores. */
export function onCluster(document: UncheckedPlan, cluster: Cluster): UncheckedPlan {
  const { cores } = cluster;
  const placed = <D extends DeploymentSummary>(deployment: D): D => {
    const machines = placementOf(deployment, cluster).length;
    const { predicted } = deployment;
    if (predicted.dollarsPerHour === undefined) return { ...deployment, machines };
    // The cost model prices one core, and idle cores are paid too.
    const dollarsPerHour = (predicted.dollarsPerHour / deployment.machines) * machines * cores;
    return { ...deployment, machines, predicted: { ...predicted, dollarsPerHour } };
  };
  const [original, plan] = [placed(document.original), placed(document.plan)];
  const limit = cluster.machines === null ? {} : { machinesMax: cluster.machines };
  const cost = { ...document.cost, ...limit, cores };
  const alternatives = document.alternatives?.map((each) => {
    if (!each.deployment) return { ...each, machines: Math.ceil(each.machines / cores) };
    const deployment = placed(each.deployment);
    return { ...each, machines: deployment.machines, deployment };
  });

  const points = document.frontier.map((point): FrontierPoint => {
    const deployment = placed(defined(point.deployment, 'a new front has its deployments'));
    const { dollarsPerHour } = deployment.predicted;
    const price = dollarsPerHour === undefined ? {} : { dollarsPerHour };
    return { ...point, ...price, machines: deployment.machines, deployment };
  });
  const isDominated = (point: FrontierPoint): boolean =>
    point.throughput !== plan.predicted.throughput &&
    points.some((other) => other.machines <= point.machines && other.throughput > point.throughput);

  const steps = document.trace.map((step) =>
    placed(defined(step.deployment, 'a new step has one')),
  );
  const trace = document.trace.map((step, index) => {
    const [before = original, deployment = plan] = [steps[index - 1], steps[index]];
    return {
      ...step,
      before: { ...step.before, machines: before.machines },
      after: { ...step.after, machines: deployment.machines },
      deployment,
    };
  });
  return {
    ...document,
    cost,
    original,
    plan,
    ...(alternatives && { alternatives }),
    frontier: sortedBy(
      points.filter((point) => !isDominated(point)),
      ({ machines }) => machines,
    ),
    trace,
    blocked: document.blocked.map((each) => {
      return { ...each, machines: Math.max(original.machines, Math.ceil(each.machines / cores)) };
    }),
  };
}
