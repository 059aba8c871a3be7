/** Finds the requirements that bind a plan, or those to relax if there is none. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import type { Assessment, Requirement } from '../../language/plan/document.ts';
import type { PlanForest } from './cheapest-plan.ts';
import { type Extracted, latencyOf, PICOSECONDS_PER_SECOND } from './extract.ts';
import { type Cluster, machinesFor } from './on-machines.ts';
import type { PlanTable } from './plan-table.ts';
import { cheapestOfEach } from './throughput.ts';

/** The tables of all branches, and the machines on which their plans are placed. */
export interface Choices {
  readonly tables: readonly PlanTable[];
  readonly cluster: Cluster;
}

/** Commands per second, milliseconds, and whole machines. */
type Limits = Readonly<Record<'target' | 'latency' | 'machines', number>>;

export function assess(choices: Choices, extracted: Extracted, isReplicated: boolean): Assessment {
  const { request, isCapped, machinesMax, reached } = extracted;
  const machines = choices.cluster.machines ?? (isCapped ? machinesMax : Infinity);
  const limits = { target: request.target ?? 0, latency: request.latencyMs ?? Infinity, machines };
  if (!reached) return { binds: [], relax: relaxations(choices, limits) };
  const binds = binding(choices, limits, extracted);
  const isSmallest =
    plansWithin(choices, {
      ...limits,
      machines: machinesFor(extracted.forest, choices.cluster) - 1,
    }).length === 0;
  return {
    binds: binds.length === 0 && isSmallest && isReplicated ? ['tolerate'] : binds,
    relax: [],
  };
}

function binding(
  choices: Choices,
  limits: Limits,
  { forest, front, request, latencyBinds, machinesMax }: Extracted,
): readonly Requirement[] {
  const { cluster } = choices;
  const machines = machinesFor(forest, cluster);
  const binds: Requirement[] = latencyBinds ? ['latency'] : [];
  const smaller = { ...limits, target: 0, machines: machines - 1 };
  if (limits.target > 0 && plansWithin(choices, smaller).length > 0) binds.push('target');
  if (machinesFor(forest, { ...cluster, zones: 1 }) < machines) binds.push('zones');
  const maximizes = request.objective === 'throughput' && limits.target === 0;
  const isTooLarge = (each: PlanForest): boolean =>
    each.machines > machinesMax && latencyOf(each) <= limits.latency;
  if (maximizes && front.some(isTooLarge)) binds.push('machines');
  return binds;
}

/** Returns the cheapest plan of each table for the target, as far as it keeps the other limits. */
function plansWithin(
  { tables, cluster }: Choices,
  { target, latency, machines }: Limits,
): readonly PlanForest[] {
  // The first test spares the placement of huge plans.
  return cheapestOfEach(tables, PICOSECONDS_PER_SECOND / target)
    .filter((each) => each.machines <= machines * cluster.cores)
    .filter((each) => machines === Infinity || machinesFor(each, cluster) <= machines)
    .filter((each) => latency === Infinity || latencyOf(each) <= latency);
}

/** Tries each limit alone. If none suffices, the latency and then the target give way. */
function relaxations(choices: Choices, limits: Limits): Assessment['relax'] {
  const lowestLatency = (target: number): number => {
    const plans = plansWithin(choices, { ...limits, target, latency: Infinity });
    return Math.ceil(100 * Math.min(...plans.map(latencyOf))) / 100;
  };
  const [smallest] = sortedBy(
    plansWithin(choices, { ...limits, machines: Infinity }),
    (each) => each.machines,
  );
  const alone = [
    { latency: lowestLatency(limits.target) },
    { target: highestTarget(choices, limits) },
    { machines: smallest === undefined ? Infinity : machinesFor(smallest, choices.cluster) },
  ].filter(isPossible);
  if (alone.length > 0) return alone;
  const target = highestTarget(choices, { ...limits, latency: Infinity });
  return [{ target, latency: lowestLatency(target) }].filter(isPossible);
}

/** Keeps the smallest change of each set of requirements. Within a set, the target counts first. */
export function leastRelaxations(all: Assessment['relax']): Assessment['relax'] {
  const ranked = sortedBy(all, ({ target, latency, machines }) =>
    target === undefined ? (latency ?? machines ?? 0) : -target,
  );
  const byNames = groupBy(ranked, (each) => Object.keys(each).join());
  return Array.from(byNames.values(), (same) => at(same, 0));
}

function isPossible(values: object): boolean {
  return Object.values(values).every((value) => value > 0 && value < Infinity);
}

/** Bisects to within a percent, and rounds down to three digits. Returns 0 if no target can be met. */
function highestTarget(choices: Choices, limits: Limits): number {
  const isMet = (target: number): boolean => plansWithin(choices, { ...limits, target }).length > 0;
  if (!isMet(1)) return 0;
  let met = 1;
  for (let missed = limits.target; missed > 1.01 * met; ) {
    const middle = Math.sqrt(met * missed);
    if (isMet(middle)) met = middle;
    else missed = middle;
  }
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(met)) - 2);
  return Math.floor(met / unit) * unit;
}
