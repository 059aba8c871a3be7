/**
 * Finds the components that limit the best plan, and bounds the gain of relieving them.
 *
 * The bound is the result of extraction if those components could be partitioned evenly, at no
 * cost. The loads of all other components and the machine limit still apply.
 */

import { leavesOfTree, type PlanForest, type PlanTree } from '../extract/cheapest-plan.ts';
import type { Extracted } from '../extract/extract.ts';
import {
  type Leaf,
  type PlanClass,
  type PlanTable,
  withEvenPartitions,
} from '../extract/plan-table.ts';
import { fastestWithin, sweep } from '../extract/throughput.ts';

export interface Headroom {
  /** The components that must all be relieved, in the order in which they become the bottleneck. */
  readonly leaves: readonly Leaf[];
  /** The upper bound on throughput, in commands per second. */
  readonly throughput: number;
  readonly machines: number;
}

/** The most components that are relieved together. */
const leavesMax = 3;

/**
 * Returns the fewest bottlenecks whose relief gains more than the model's tolerance, or null. If the
 * machine limit leaves no room, and more machines alone do not help, twice the limit is tried.
 */
export function headroomOf({ table: chosen, machinesMax }: Extracted): Headroom | null {
  // A bottleneck is one component, so hosts are not shared here.
  const { sharedOn: _, ...table } = chosen;
  const within = fastest(table, machinesMax);
  const beyond = fastest(table, 2 * machinesMax);
  if (within === null || beyond === null) return null;
  const found = relieve(table, within, machinesMax);
  if (found !== null || isNotable(table, beyond, within)) return found;
  return relieve(table, beyond, 2 * machinesMax);
}

/** Returns the implementations of the component that a leaf runs. */
export function alternativesOf(table: PlanTable, leaf: Leaf): PlanClass['nodes'] {
  const own = classesOf(table, leaf).find(({ nodes }) =>
    nodes.some((node) => node.kind === 'leaf' && node.view === leaf.view),
  );
  return own?.nodes ?? [];
}

/** Checks whether the search found a partitioning for the component that a leaf runs. */
export function isPartitionable(table: PlanTable, leaf: Leaf): boolean {
  return alternativesOf(table, leaf).some((n) => n.kind === 'leaf' && n.partitioning !== null);
}

/** Pretends to partition one bottleneck after another, until the gain over `actual` is notable. */
function relieve(table: PlanTable, actual: PlanForest, limit: number): Headroom | null {
  const leaves: Leaf[] = [];
  const relieved = new Set<Leaf>();
  let plan = actual;
  while (leaves.length < leavesMax) {
    const { period, trees } = plan;
    const bottlenecks = trees.flatMap(leavesOfTree).filter((placed) => placed.period === period);
    const busiest = bottlenecks.find(
      ({ leaf }) => leaf.partitioning === null && !relieved.has(leaf),
    )?.leaf;
    if (busiest === undefined || busiest.view.role.parts !== null) return null;
    if (isPartitionable(table, busiest)) return null;
    leaves.push(busiest);
    for (const each of trees.flatMap((tree) => enclosing(table, tree, busiest))) relieved.add(each);
    const ideal = withEvenPartitions(table, (leaf) => Number(relieved.has(leaf)));
    plan = fastest(ideal, limit) ?? actual;
    if (isNotable(table, plan, actual)) {
      return { leaves, throughput: 1e12 / plan.period, machines: plan.machines };
    }
  }
  return null;
}

/**
 * Returns a leaf and the components that it was cut from, because without its obstacle those cuts
 * may be a waste of machines. A relay stays, since clients are an obstacle of their own.
 */
function enclosing(table: PlanTable, tree: PlanTree, leaf: Leaf): readonly Leaf[] {
  if (tree.kind === 'leaf') return tree.leaf === leaf ? [leaf] : [];
  const inner = [tree.stay, tree.move].flatMap((side) => enclosing(table, side, leaf));
  if (inner.length === 0) return [];
  const { nodes = [] } = classesOf(table, leaf).find(({ id }) => id === tree.plan) ?? {};
  const whole = nodes
    .filter((node) => node.kind === 'leaf')
    .filter(({ partitioning }) => partitioning === null)
    .filter(({ load }) => load.work.fromClient <= leaf.load.work.fromClient);
  return [...inner, ...whole];
}

function classesOf({ roles }: PlanTable, { view }: Leaf): readonly PlanClass[] {
  return roles.find(({ role }) => role === view.component.role)?.classes ?? [];
}

function fastest(table: PlanTable, limit: number): PlanForest | null {
  return fastestWithin(sweep([table], limit), limit);
}

function isNotable({ model }: PlanTable, plan: PlanForest, known: PlanForest): boolean {
  return plan.period * (1 + model.tolerance) < known.period;
}
