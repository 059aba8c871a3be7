/**
 * Plans in which nodes share hosts (ADR 49). A host costs the sum of its nodes, and has a gateway.
 *
 * Co-location is the inverse of decoupling, so only plans without cuts are packed. They need enough
 * batchers and groups for each node alone to meet the period. More of them may fill the hosts better, but
 * each adds work. A longer period only adds candidates, so it never needs more hosts.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { describeRoles } from '../../language/plan/describe.ts';
import {
  fewestMachines,
  gatewaysOn,
  type Hardware,
  hostsOf,
  nodeCount,
  type RoleSize,
  shareHosts,
} from '../../language/plan/machines.ts';
import { leavesOfTree, type PlanForest } from './cheapest-plan.ts';
import { gatewayTimeOf } from './cost-model.ts';
import { activeMembers, nodeCostOf, type RoleCost, roleCosts } from './host-load.ts';
import { originalForest } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { cheapestCounts, withCounts } from './service-counts.ts';

/** Packing takes time quadratic in the nodes, and a larger deployment has no lack of machines. */
const nodesMax = 256;

/** The ratio between two periods of a sweep. It is far below the error of any cost model. */
const periodStep = 1.01;

/** Returns the table's plan on the fewest shared hosts that meet `period`, or null if it has none. */
export function cheapestShared(table: PlanTable, period: number): PlanForest | null {
  let best: PlanForest | null = null;
  for (let heaviestMax = period; ; ) {
    const packer = packerFor(table, heaviestMax);
    if (packer === null || packer.heaviest > heaviestMax) return best;
    const hostsMax: number = (best?.machines ?? nodesMax) - 1;
    if (packer.fewestHosts(period) > hostsMax) return best;
    best = packer.cheapest(period, hostsMax) ?? best;
    heaviestMax = packer.heaviest - 1;
  }
}

/** Returns periods from the whole work on one host, down to an equal share of it on `hostsMax`. */
export function sharedPeriods(table: PlanTable, hostsMax: number): readonly number[] {
  if (table.sharedOn === undefined) return [];
  const leaves = originalForest(table).trees.flatMap(leavesOfTree);
  const most = sum(leaves.map(({ leaf }) => leaf.picoseconds * leaf.machines));
  const least = sum(leaves.map(({ leaf }) => leaf.picoseconds - leaf.fixed)) / hostsMax;
  // All tables use the same powers, so that their periods coincide.
  const powerOf = (period: number): number => Math.ceil(Math.log(period) / Math.log(periodStep));
  const [first, last] = [powerOf(least), powerOf(most + 1e6 * gatewayTimeOf(table.model))];
  return Array.from({ length: last - first + 1 }, (_, step) => periodStep ** (first + step));
}

/**
 * Returns a lower bound on the shared hosts that meet `period`. No host can have less than the heaviest
 * node, or than an equal share of all work, and the fewest groups have the least work.
 */
export function fewestSharedHosts(table: PlanTable, period: number): number {
  return packerFor(table, period)?.fewestHosts(period) ?? Infinity;
}

/** Returns the most throughput that any packing on as many hosts could add to a plan, as a fraction. */
export function placementGap(tables: readonly PlanTable[], plan: PlanForest): number {
  const mayMeet = (table: PlanTable, period: number): boolean =>
    fewestSharedHosts(table, period) <= plan.machines;
  let bound = plan.period;
  while (tables.some((table) => mayMeet(table, bound / periodStep))) bound /= periodStep;
  return plan.period / bound - 1;
}

const withoutCuts = memoized((table: PlanTable): PlanTable => {
  const leaves = originalForest(table).trees.flatMap(leavesOfTree);
  const roles = table.roles.map((role, index) => {
    return { ...role, classes: [{ id: role.root, nodes: [at(leaves, index).leaf] }] };
  });
  return { ...table, roles };
});

const packers = memoized((_: PlanTable) => new Map<string, Packer>());
const packersByPeriod = memoized((_: PlanTable) => new Map<number, Packer | null>());

function packerFor(table: PlanTable, period: number): Packer | null {
  const known = packersByPeriod(table);
  if (!known.has(period)) known.set(period, packerOfCounts(table, period));
  return known.get(period) ?? null;
}

function packerOfCounts(table: PlanTable, period: number): Packer | null {
  const { sharedOn } = table;
  const counts = sharedOn && cheapestCounts(withoutCuts(table), period);
  if (!counts) return null;
  const key = JSON.stringify(counts);
  const packer =
    packers(table).get(key) ?? new Packer(originalForest(withCounts(table, counts)), sharedOn);
  packers(table).set(key, packer);
  return packer;
}

/** Packs one plan on any number of machines. A sweep asks for the same numbers again and again. */
class Packer {
  readonly #apart: PlanForest;
  readonly #hardware: Hardware;
  readonly #roles: readonly RoleSize[];
  readonly #costs: ReadonlyMap<string, RoleCost>;
  readonly #byMachines = new Map<number, PlanForest>();

  constructor(apart: PlanForest, hardware: Hardware) {
    this.#apart = apart;
    this.#hardware = hardware;
    this.#roles = describeRoles(apart.table.searched.base);
    this.#costs = roleCosts(apart);
  }

  /** The picoseconds per command of the most expensive node. */
  get heaviest(): number {
    return Math.max(...Array.from(this.#costs.values(), ({ period }) => period));
  }

  /** Returns a lower bound on the hosts that meet `period`. */
  fewestHosts(period: number): number {
    if (this.heaviest > period) return Infinity;
    const times = this.#roles.map(({ name, origin, instances, groups = 1 }) => {
      const cost = this.#costs.get(name);
      if (cost === undefined) return 0;
      // Members that must stay apart have together at most one member's messages inside their hosts.
      const local = this.#hardware.spares.has(origin) ? activeMembers(cost) : 1;
      return groups * instances * (activeMembers(cost) * cost.period - local * cost.network);
    });
    const total = sum(times) + 1e6 * gatewayTimeOf(this.#apart.table.model);
    return Math.max(Math.ceil(total / period), fewestMachines(this.#roles, this.#hardware.spares));
  }

  cheapest(period: number, hostsMax: number): PlanForest | null {
    const { cores, spares } = this.#hardware;
    const nodes = nodeCount(this.#roles);
    if (nodes > nodesMax) return null;
    const byWork = Math.ceil(this.fewestHosts(period) / cores);
    const fewest = Math.max(byWork, fewestMachines(this.#roles, spares));
    for (let machines = fewest; machines < nodes; machines++) {
      const forest = this.#packedOn(machines);
      if (forest.machines === nodes || forest.machines > hostsMax) break;
      if (forest.period <= period) return forest;
    }
    return null;
  }

  #packedOn(machines: number): PlanForest {
    const known = this.#byMachines.get(machines);
    if (known !== undefined) return known;
    const shared = shareHosts(this.#roles, this.#hardware, machines, nodeCostOf(this.#costs));
    const hosts = hostsOf(shared.placement).length;
    const { model } = this.#apart.table;
    const gateways = gatewaysOn(hosts, model.load?.clients);
    const period = shared.cost + (1e6 * gatewayTimeOf(model)) / gateways;
    const forest = { ...this.#apart, shared, machines: hosts, period };
    this.#byMachines.set(machines, forest);
    return forest;
  }
}
