/**
 * Finds the cheapest plans for a given period, the processor time that any one process may spend
 * per command. The algorithm is bottom-up dynamic programming over plan classes.
 *
 * It is exact because components are independent. The only messages that a rewrite adds between
 * components are its forwards, which one component sends and one receives, and every message goes
 * to one process of the addressed member. So a component's load depends only on its own clauses and
 * process count, and costs add up. For a given period, each component gets the fewest processes
 * that suffice. Every term of `TreeCost` is the sum over the two sides of a cut, so the best plans
 * of a class consist of the best plans of its children.
 *
 * Broadcasts to all processes and shared components would couple components. A rule that introduces
 * one of them needs a different extraction. So does co-location, which `shared-hosts.ts` adds.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import {
  by,
  type Comparator,
  compareArrays,
  compareNumbers,
  compareStrings,
  inOrder,
} from '../../base/order.ts';
import { bestTrees, bestTreesByClass, type TreeCosts } from '../../egraph/extract/best-trees.ts';
import type { ClassId } from '../../egraph/ids.ts';
import type { SharedHosts } from '../../language/plan/machines.ts';
import { gatewayTimeOf } from './cost-model.ts';
import {
  type Cut,
  isRewrite,
  type Leaf,
  type PlanTable,
  periodOf,
  type RoleTable,
} from './plan-table.ts';

/** The plan of one role: a binary tree of cuts, whose leaves are components with process counts. */
export type PlanTree = PlacedLeaf | PlacedCut;

export interface PlacedLeaf {
  readonly kind: 'leaf';
  readonly leaf: Leaf;
  /** Processes per member. */
  readonly processes: number;
  /** Picoseconds per command on the busiest process. */
  readonly period: number;
}

export interface PlacedCut {
  readonly kind: 'cut';
  readonly cut: Cut;
  readonly plan: ClassId;
  readonly stay: PlanTree;
  readonly move: PlanTree;
}

/**
 * The cost of a tree, compared lexicographically: fewer machines, the text as written, less work, fewer
 * extra hops, fewer components, less skewed keys, fewer key columns, and finally the leaves' keys as text.
 */
export interface TreeCost {
  readonly machines: number;
  /** Present if the tree is only another spelling, which a role gets only if the period needs it. */
  readonly isRespelled?: true;
  readonly picoseconds: number;
  readonly hops: number;
  readonly components: number;
  readonly heaviest: number;
  readonly keyColumns: number;
  /** The `key` of each leaf, staying components first. */
  readonly keys: readonly string[];
}

export interface Choice {
  readonly tree: PlanTree;
  readonly cost: TreeCost;
}

/** The plan of a whole program: one tree per role, in the order of the table. */
export interface PlanForest {
  readonly table: PlanTable;
  readonly trees: readonly PlanTree[];
  /** The number of hosts. */
  readonly machines: number;
  /** Picoseconds per command on the busiest host of all. */
  readonly period: number;
  /** Absent if each node has a host of its own. */
  readonly shared?: SharedHosts;
}

/** The most processes per member that are considered for one component. */
export const processesMax = 4_096;

/** Returns the cheapest plan of a role that meets `period`, in picoseconds per command, if any. */
export function bestOfRole(role: RoleTable, period: number): Choice | undefined {
  return bestTrees(role, costsAt(period), 1)[0];
}

/**
 * Returns the machines of the cheapest plan that meets `period` and starts with each node of a
 * role. Null means that no such plan exists.
 */
export function machinesByNode(
  role: RoleTable,
  period: number,
): ReadonlyMap<Leaf | Cut, number | null> {
  const costs = costsAt(period);
  const best = bestTreesByClass(role, costs, 1);
  const machinesOf = (node: Leaf | Cut, plan: ClassId): number | null => {
    const ids = costs.childrenOf(node);
    const children = ids.flatMap((id) => best.get(id) ?? []);
    if (children.length < ids.length) return null;
    return costs.treeOf(node, children, plan)?.cost.machines ?? null;
  };
  return new Map(
    role.classes.flatMap(({ id, nodes }) => nodes.map((node) => [node, machinesOf(node, id)])),
  );
}

function costsAt(period: number): TreeCosts<ClassId, Leaf | Cut, Choice> {
  return {
    childrenOf: (node) => (node.kind === 'leaf' ? [] : [node.stay, node.move]),
    treeOf: (node, children, plan) =>
      node.kind === 'leaf'
        ? placeLeaf(node, period)
        : joinChoices(node, plan, at(children, 0), at(children, 1)),
    compare: (a, b) => compareCosts(a.cost, b.cost),
  };
}

/** Returns the cheapest plan whose nodes meet `period`, or null if some role has none. Its gateway may not. */
export function cheapestForest(table: PlanTable, period: number): PlanForest | null {
  const choices = table.roles.map((role) => bestOfRole(role, period));
  const trees = choices.flatMap((choice) => (choice === undefined ? [] : [choice.tree]));
  return trees.length < choices.length ? null : forestOf(table, trees);
}

/** Returns the number of nodes, which exceeds that of the machines if hosts are shared. */
function nodesOf({ table, trees }: PlanForest): number {
  return forestOf(table, trees).machines;
}

/** Checks whether a plan has a cut, a partitioning or another spelling. */
export function isRefined({ trees }: PlanForest): boolean {
  return trees.some((tree) => tree.kind === 'cut' || isRewrite(tree.leaf));
}

/**
 * Orders plans that the cost model cannot tell apart: by machines, then by passes and client routes, and
 * then by nodes. More groups on the same hosts have smaller batches and more timers.
 */
export const simplestFirst: Comparator<PlanForest> = inOrder<PlanForest>(
  by(({ machines }) => machines),
  by(({ table }) => table.extras ?? 0),
  by(nodesOf),
);

export function leavesOfTree(tree: PlanTree): readonly PlacedLeaf[] {
  return tree.kind === 'leaf' ? [tree] : [...leavesOfTree(tree.stay), ...leavesOfTree(tree.move)];
}

/** Without shared hosts, one further host has the only gateway. */
export function forestOf(table: PlanTable, trees: readonly PlanTree[]): PlanForest {
  const leaves = trees.flatMap(leavesOfTree);
  const gateway = 1e6 * gatewayTimeOf(table.model);
  return {
    table,
    trees,
    machines: sum(leaves.map(({ leaf, processes }) => leaf.machines * processes)),
    period: leaves.reduce((longest, each) => Math.max(longest, each.period), gateway),
  };
}

/**
 * Gives a leaf the fewest processes that meet `period`, and at least two if it is partitioned.
 * Returns null if no number suffices.
 */
export function placeLeaf(leaf: Leaf, period: number): Choice | null {
  const processes = fewestProcesses(leaf, period);
  if (processes === null) return null;
  const { picoseconds, heaviest, keyColumns, key, isRespelled } = leaf;
  const machines = leaf.machines * processes;
  const cost = { machines, picoseconds, hops: 0, components: 1, heaviest, keyColumns, keys: [key] };
  return {
    tree: { kind: 'leaf', leaf, processes, period: periodOf(leaf, processes) },
    cost: isRespelled ? { ...cost, isRespelled } : cost,
  };
}

function fewestProcesses(leaf: Leaf, period: number): number | null {
  if (leaf.partitioning === null) return leaf.picoseconds <= period ? 1 : null;
  if (periodOf(leaf, processesMax) > period) return null;
  // Binary search is valid because more processes never increase the busiest one's work.
  let enough = processesMax;
  for (let tooFew = 1; enough - tooFew > 1; ) {
    const middle = (tooFew + enough) >> 1;
    if (periodOf(leaf, middle) <= period) enough = middle;
    else tooFew = middle;
  }
  return enough;
}

function joinChoices(cut: Cut, plan: ClassId, stay: Choice, move: Choice): Choice {
  const hop = cut.forwards.length > 0 ? 1 : 0;
  return {
    tree: { kind: 'cut', cut, plan, stay: stay.tree, move: move.tree },
    cost: {
      machines: stay.cost.machines + move.cost.machines,
      picoseconds: stay.cost.picoseconds + move.cost.picoseconds,
      hops: stay.cost.hops + move.cost.hops + hop,
      components: stay.cost.components + move.cost.components,
      heaviest: stay.cost.heaviest + move.cost.heaviest,
      keyColumns: stay.cost.keyColumns + move.cost.keyColumns,
      keys: [...stay.cost.keys, ...move.cost.keys],
    },
  };
}

function compareCosts(a: TreeCost, b: TreeCost): number {
  return (
    compareNumbers(a.machines, b.machines) ||
    compareNumbers(Number(a.isRespelled === true), Number(b.isRespelled === true)) ||
    compareNumbers(a.picoseconds, b.picoseconds) ||
    compareNumbers(a.hops, b.hops) ||
    compareNumbers(a.components, b.components) ||
    compareNumbers(a.heaviest, b.heaviest) ||
    compareNumbers(a.keyColumns, b.keyColumns) ||
    compareKeys(a.keys, b.keys)
  );
}

const compareKeys = compareArrays(compareStrings);
