/**
 * Plans in which nodes share hosts (ADR 49). A host costs the sum of its nodes.
 *
 * Co-location is the inverse of decoupling, so only plans without cuts are packed. Their numbers of
 * batchers and groups are the smallest with which each node alone meets the period.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { describeRoles } from '../../language/plan/describe.ts';
import {
  fewestMachines,
  type Hardware,
  hostsOf,
  nodeCount,
  shareHosts,
} from '../../language/plan/machines.ts';
import { leavesOfTree, type PlanForest } from './cheapest-plan.ts';
import type { Counts } from './count.ts';
import { originalForest } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { cheapestCounts, withCounts } from './service-counts.ts';

/** Packing takes time quadratic in the nodes, and a larger deployment has no lack of machines. */
const nodesMax = 256;

/** The ratio between two periods of a sweep. It is far below the error of any cost model. */
const periodStep = 1.01;

/** Returns the table's plan on the fewest shared hosts that meet `period`, or null if it has none. */
export function cheapestShared(table: PlanTable, period: number): PlanForest | null {
  if (table.sharedOn === undefined) return null;
  const counts = cheapestCounts(withoutCuts(table), period);
  return counts && packerOf(table, counts, table.sharedOn).cheapest(period);
}

/** Returns periods from the whole work on one host, down to an equal share of it on `hostsMax`. */
export function sharedPeriods(table: PlanTable, hostsMax: number): readonly number[] {
  if (table.sharedOn === undefined) return [];
  const total = totalWork(originalForest(table));
  const steps = Math.ceil(Math.log(hostsMax) / Math.log(periodStep));
  return Array.from({ length: steps + 1 }, (_, step) => total / periodStep ** step);
}

/** Returns the picoseconds per command, summed over all nodes. */
function totalWork({ trees }: PlanForest): number {
  return sum(trees.flatMap(leavesOfTree).map(({ leaf }) => leaf.picoseconds * leaf.machines));
}

const withoutCuts = memoized((table: PlanTable): PlanTable => {
  const leaves = originalForest(table).trees.flatMap(leavesOfTree);
  const roles = table.roles.map((role, index) => {
    return { ...role, classes: [{ id: role.root, nodes: [at(leaves, index).leaf] }] };
  });
  return { ...table, roles };
});

const packers = memoized((_: PlanTable) => new Map<string, Packer>());

function packerOf(table: PlanTable, counts: Counts, hardware: Hardware): Packer {
  const key = JSON.stringify(counts);
  const packer =
    packers(table).get(key) ?? new Packer(originalForest(withCounts(table, counts)), hardware);
  packers(table).set(key, packer);
  return packer;
}

/** Packs one plan on any number of machines. A sweep asks for the same numbers again and again. */
class Packer {
  readonly #apart: PlanForest;
  readonly #hardware: Hardware;
  readonly #roles: ReturnType<typeof describeRoles>;
  readonly #byMachines = new Map<number, PlanForest>();

  constructor(apart: PlanForest, hardware: Hardware) {
    this.#apart = apart;
    this.#hardware = hardware;
    this.#roles = describeRoles(apart.table.searched.base);
  }

  cheapest(period: number): PlanForest | null {
    const { cores, spares } = this.#hardware;
    const nodes = nodeCount(this.#roles);
    if (nodes > nodesMax || this.#apart.period > period) return null;
    const byWork = Math.ceil(totalWork(this.#apart) / period / cores);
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
    const { table, trees } = this.#apart;
    const leaves = trees.flatMap(leavesOfTree);
    const periods = new Map(table.roles.map(({ role }, index) => [role, at(leaves, index).period]));
    const shared = shareHosts(
      this.#roles,
      this.#hardware,
      machines,
      (role) => periods.get(role) ?? 0,
    );
    const hosts = hostsOf(shared.placement).length;
    const forest = { ...this.#apart, shared, machines: hosts, period: shared.cost };
    this.#byMachines.set(machines, forest);
    return forest;
  }
}
