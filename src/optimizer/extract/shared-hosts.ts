/**
 * Plans in which nodes share hosts (ADR 49). A host costs the sum of its nodes, and has a gateway.
 *
 * A plan needs enough batchers, groups, cuts and partitions for each node alone to meet the period. More
 * of them may fill the hosts better, but each adds work. A longer period only adds candidates, so it never
 * needs more hosts.
 */

import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import {
  fewestMachines,
  gatewaysOn,
  type Hardware,
  hostsOf,
  type NodeCost,
  nodeCount,
  shareHosts,
} from '../../language/plan/machines.ts';
import { isRefined, leavesOfTree, type PlanForest } from './cheapest-plan.ts';
import { type CostModel, gatewayTimeOf } from './cost-model.ts';
import { activeMembers, nodeCostOf, type RoleCost, roleCosts } from './host-load.ts';
import { originalForest, withoutRefinements } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { fewestNodes } from './service-counts.ts';

/** Packing takes time quadratic in the nodes, and a larger deployment has no lack of machines. */
const nodesMax = 256;

/** The ratio between two periods of a sweep. It is far below the error of any cost model. */
const periodStep = 1.01;

/** Returns the table's plan on the fewest shared hosts that meet `period`, or null if over `limit`. */
export function cheapestShared(table: PlanTable, period: number, limit: number): PlanForest | null {
  let best: PlanForest | null = null;
  for (const source of sourcesOf(table)) {
    for (let packer = firstPacker(source, period); packer !== null; ) {
      const hostsMax: number = best ? best.machines - 1 : Math.min(limit, nodesMax);
      if (packer.fewestHosts(period) > hostsMax) break;
      const isWanted = table.packsOnly !== 'refined' || isRefined(packer.apart);
      best = (isWanted && packer.cheapest(period, hostsMax)) || best;
      packer = packerFor(source, packer.heaviest - 1);
    }
  }
  return best;
}

/** The plan with the fewest nodes need not have the least work, so plans without refinements compete too. */
function sourcesOf(table: PlanTable): readonly PlanTable[] {
  if (table.packsOnly === 'refined') return [table];
  const plain = withoutRefinements(table);
  return table.packsOnly === 'plain' || plain === table ? [plain] : [plain, table];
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
  const boundOf = (source: PlanTable) =>
    firstPacker(source, period)?.fewestHosts(period) ?? Infinity;
  return Math.min(...sourcesOf(table).map(boundOf));
}

/** Returns the most throughput that any packing on as many hosts could add to a plan, as a fraction. */
export function placementGap(tables: readonly PlanTable[], plan: PlanForest): number {
  const mayMeet = (table: PlanTable, period: number): boolean =>
    fewestSharedHosts(table, period) <= plan.machines;
  let bound = plan.period;
  while (tables.some((table) => mayMeet(table, bound / periodStep))) bound /= periodStep;
  return plan.period / bound - 1;
}

const packers = memoized((_: PlanTable) => new Map<string, Packer>());
const packersByPeriod = memoized((_: PlanTable) => new Map<number, Packer | null>());

/** Every host of a plan leaves time for its share of the gateways. */
function firstPacker(table: PlanTable, period: number): Packer | null {
  return packerFor(table, period - gatewayShare(table.model, nodesMax));
}

/** Returns the picoseconds per command that each of these hosts is charged for HTTP. */
function gatewayShare(model: CostModel, hosts: number): number {
  return (1e6 * gatewayTimeOf(model)) / gatewaysOn(hosts, model.load?.clients);
}

/** Returns the packer of the plan with the fewest nodes that each meet `period`, if there is one. */
function packerFor(table: PlanTable, period: number): Packer | null {
  const known = packersByPeriod(table);
  if (!known.has(period)) known.set(period, newPackerFor(table, period));
  return known.get(period) ?? null;
}

function newPackerFor(table: PlanTable, period: number): Packer | null {
  const { sharedOn } = table;
  const apart = sharedOn && fewestNodes(table, period);
  if (!apart) return null;
  const leaves = apart.trees.flatMap(leavesOfTree);
  const key = JSON.stringify([
    apart.table.chosen,
    leaves.map((each) => [each.leaf.key, each.processes]),
  ]);
  const packer = packers(table).get(key) ?? new Packer(apart, sharedOn);
  packers(table).set(key, packer);
  return packer;
}

/** Packs one plan on any number of machines. A sweep asks for the same numbers again and again. */
class Packer {
  readonly apart: PlanForest;
  readonly #hardware: Hardware;
  readonly #roles: readonly RoleCost[];
  readonly #costOf: NodeCost;
  readonly #byMachines = new Map<number, PlanForest>();

  constructor(apart: PlanForest, hardware: Hardware) {
    const costs = roleCosts(apart);
    this.apart = apart;
    this.#hardware = hardware;
    this.#roles = [...costs.values()];
    this.#costOf = nodeCostOf(costs);
  }

  /** The picoseconds per command of the most expensive node. */
  get heaviest(): number {
    return Math.max(...this.#roles.map(({ period }) => period));
  }

  /** Returns the hosts that meet `period` if the work divides evenly. No plan with more work has fewer. */
  fewestHosts(period: number): number {
    const times = this.#roles.map((cost) => {
      const { origin, instances, groups = 1 } = cost;
      // Members that must stay apart have together at most one member's messages inside their hosts.
      const local = this.#hardware.spares.has(origin) ? activeMembers(cost) : 1;
      return groups * instances * (activeMembers(cost) * cost.period - local * cost.network);
    });
    const total = sum(times);
    const { model } = this.apart.table;
    for (
      let hosts = fewestMachines(this.#roles, this.#hardware.spares);
      hosts <= nodesMax;
      hosts++
    ) {
      if (total / hosts + gatewayShare(model, hosts) <= period) return hosts;
    }
    return Infinity;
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
    const shared = shareHosts(this.#roles, this.#hardware, machines, this.#costOf);
    const hosts = hostsOf(shared.placement).length;
    const period = shared.cost + gatewayShare(this.apart.table.model, hosts);
    const forest = { ...this.apart, shared, machines: hosts, period };
    this.#byMachines.set(machines, forest);
    return forest;
  }
}
