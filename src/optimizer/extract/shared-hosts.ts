/**
 * Plans in which nodes share hosts (ADR 49). A host costs the sum of its nodes, and has a gateway.
 *
 * Co-location is the inverse of decoupling, so only plans without cuts are packed. Their numbers of
 * batchers and groups are the smallest with which each node alone meets the period, or the next larger
 * ones. Smaller nodes may fill the hosts better.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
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
  const fewest = packerFor(table, period);
  const next = fewest && packerFor(table, fewest.heaviest - 1);
  const plans = [fewest, next].flatMap((packer) => packer?.cheapest(period) ?? []);
  return sortedBy(plans, ({ machines }) => machines)[0] ?? null;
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
 * Returns the most throughput that any packing on as many hosts could add to a plan, as a fraction.
 * No host can have less than the heaviest node, or than an equal share of all work.
 */
export function placementGap(tables: readonly PlanTable[], plan: PlanForest): number {
  const mayMeet = (table: PlanTable, period: number): boolean => {
    const hosts = packerFor(table, period)?.fewestHosts(period) ?? Infinity;
    return hosts <= plan.machines;
  };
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

function packerFor(table: PlanTable, period: number): Packer | null {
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

  /** Returns a lower bound on the hosts that meet `period`. It takes every message for a local one. */
  fewestHosts(period: number): number {
    if (this.heaviest > period) return Infinity;
    const times = this.#roles.map(({ name, instances, groups = 1 }) => {
      const cost = this.#costs.get(name);
      return cost ? groups * instances * activeMembers(cost) * (cost.period - cost.network) : 0;
    });
    const total = sum(times) + 1e6 * gatewayTimeOf(this.#apart.table.model);
    return Math.max(Math.ceil(total / period), fewestMachines(this.#roles, this.#hardware.spares));
  }

  cheapest(period: number): PlanForest | null {
    const { cores, spares } = this.#hardware;
    const nodes = nodeCount(this.#roles);
    if (nodes > nodesMax) return null;
    const byWork = Math.ceil(this.fewestHosts(period) / cores);
    const fewest = Math.max(byWork, fewestMachines(this.#roles, spares));
    for (let machines = fewest; machines < nodes; machines++) {
      const forest = this.#packedOn(machines);
      if (forest.machines === nodes) break;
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
