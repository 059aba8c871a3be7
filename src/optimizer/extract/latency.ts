/**
 * Finds the plan with the lowest unloaded latency.
 *
 * Latency belongs to one path and is not a sum over components, so plans are enumerated.
 * Partitioning does not shorten a command, so only the cuts vary, and each leaf gets the processes
 * that the throughput target requires. The enumeration is bounded and reports whether it was
 * complete.
 */

import { repeatUntilStable } from '../../base/collections.ts';
import { by, inOrder, sorted, sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { ClassId } from '../../egraph/ids.ts';
import {
  cheapestForest,
  forestOf,
  type PlanForest,
  type PlanTree,
  placeLeaf,
  simplestFirst,
} from './cheapest-plan.ts';
import type { Cut, Leaf, PlanTable, RoleTable } from './plan-table.ts';

export interface LatencySearchOptions {
  /** The most machines that a plan may use. */
  readonly cap: number;
  /** The most picoseconds per command that any process may spend. */
  readonly period: number;
  /** A fraction of the lowest latency. The smallest plan within it is ranked first. */
  readonly tolerance: number;
  readonly latencyOf: (forest: PlanForest) => number;
  /** Plans that are ranked in addition to the enumerated ones, regardless of the limit. */
  readonly known: readonly PlanForest[];
}

export interface LatencyRanking {
  /** The plans under the cap, best first. */
  readonly ranked: readonly PlanForest[];
  /** True if every combination of cuts was tried. */
  readonly complete: boolean;
}

/** The most combinations of cuts, over all roles, that are enumerated. */
const forestsMax = 512;

/**
 * Ranks the plans of `table` by latency, then by machines, with one plan per time slice. After an
 * interruption, only the cheapest plan and the known plans are still rated.
 */
export function* searchByLatencyTimeSliced(
  table: PlanTable,
  options: LatencySearchOptions,
): TimeSliced<LatencyRanking> {
  const { cap, period, tolerance, latencyOf, known } = options;
  const perRole = table.roles.map((role) => treesOf(role, period));
  let forests: readonly (readonly PlanTree[])[] = [[]];
  let complete = perRole.every((trees) => trees.complete);
  for (const { trees } of perRole) {
    const longer = forests.flatMap((forest) => trees.map((tree) => [...forest, tree]));
    if (longer.length > forestsMax) complete = false;
    forests = longer.slice(0, forestsMax);
  }
  // Including the cheapest plan ensures a result whenever some plan meets the target.
  const cheapest = cheapestForest(table, period);
  const enumerated = forests.map((trees) => forestOf(table, trees));
  const found = [...enumerated, ...(cheapest === null ? [] : [cheapest]), ...known];
  const rated: RatedPlan[] = [];
  for (const [index, forest] of found.entries()) {
    if (forest.machines > cap || forest.period > period) continue;
    const isInterrupted = yield;
    const isEnumerated = index < forests.length;
    if (isInterrupted && isEnumerated) complete = false;
    else rated.push({ forest, index, latency: latencyOf(forest) });
  }
  const ranked = sorted(rated, fastestFirst);
  const latencyMax = (ranked[0]?.latency ?? 0) * (1 + tolerance);
  const near = ranked.flatMap(({ forest, latency }) => (latency <= latencyMax ? forest : []));
  const first = sorted(near, simplestFirst).slice(0, 1);
  return { ranked: distinct([...first, ...ranked.map(({ forest }) => forest)]), complete };
}

interface RatedPlan {
  readonly forest: PlanForest;
  readonly index: number;
  readonly latency: number;
}

const fastestFirst = inOrder<RatedPlan>(
  by(({ latency }) => latency),
  by(({ forest }) => forest.machines),
  by(({ index }) => index),
);

interface Trees {
  readonly trees: readonly PlanTree[];
  readonly complete: boolean;
}

/** Enumerates up to `forestsMax` trees of a role, using the cheapest leaf of each class. */
function treesOf(role: RoleTable, period: number): Trees {
  const nodes = new Map(role.classes.map((each) => [each.id, each.nodes]));
  const leaves = new Map(role.classes.map(({ id, nodes }) => [id, cheapestLeaf(nodes, period)]));
  const feasible = feasibleClasses(role, leaves);
  function* expand(id: ClassId, ancestors: readonly ClassId[]): Iterable<PlanTree> {
    // Using a class below itself only adds components to the inner tree.
    if (ancestors.includes(id)) return;
    const leaf = leaves.get(id);
    if (leaf !== undefined && leaf !== null) yield leaf;
    const inside = [...ancestors, id];
    for (const cut of nodes.get(id) ?? []) {
      if (cut.kind === 'leaf' || !feasible.has(cut.stay) || !feasible.has(cut.move)) continue;
      for (const stay of expand(cut.stay, inside)) {
        for (const move of expand(cut.move, inside)) {
          yield { kind: 'cut', cut, plan: id, stay, move };
        }
      }
    }
  }
  const trees: PlanTree[] = [];
  for (const tree of expand(role.root, [])) {
    if (trees.length === forestsMax) return { trees, complete: false };
    trees.push(tree);
  }
  return { trees, complete: true };
}

/**
 * Returns the classes that have a plan within the period, so that enumeration can prune the rest.
 */
function feasibleClasses(
  role: RoleTable,
  leaves: ReadonlyMap<ClassId, PlanTree | null>,
): ReadonlySet<ClassId> {
  const feasible = new Set<ClassId>();
  repeatUntilStable(feasible, () => {
    for (const { id, nodes } of role.classes) {
      const isFeasible = nodes.some((node) =>
        node.kind === 'leaf'
          ? leaves.get(id) !== null
          : feasible.has(node.stay) && feasible.has(node.move),
      );
      if (isFeasible) feasible.add(id);
    }
  });
  return feasible;
}

function cheapestLeaf(nodes: readonly (Leaf | Cut)[], period: number): PlanTree | null {
  const leaves = nodes.filter((node) => node.kind === 'leaf');
  const placed = leaves.flatMap((leaf) => placeLeaf(leaf, period) ?? []);
  const [best] = sortedBy(placed, ({ cost }) => cost.machines);
  return best?.tree ?? null;
}

/** Removes duplicates: the cheapest plan is usually among the enumerated ones. */
function distinct(forests: readonly PlanForest[]): readonly PlanForest[] {
  const seen = new Set<string>();
  return forests.filter((forest) => {
    const key = `${forest.machines} ${forest.trees.map(treeKey).join(' ')}`;
    if (seen.has(key)) return false;
    seen.add(key);
    return true;
  });
}

function treeKey(tree: PlanTree): string {
  if (tree.kind === 'leaf') return `${tree.leaf.key}*${tree.processes}`;
  return `${tree.cut.node}(${treeKey(tree.stay)} ${treeKey(tree.move)})`;
}
