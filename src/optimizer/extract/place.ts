/**
 * Converts a chosen plan into a placement, which `plan/lower.ts` turns into a program. Also lists
 * the rewrites that lead to the plan, and the intermediate plan after each.
 */

import { at, defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Program, Relation } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { PlacedComponent, PlacedForward, Placement } from '../../language/plan/placement.ts';
import type { ComponentView } from '../rewrite/component-view.ts';
import {
  clauseTerm,
  type Forward,
  restoringLookups,
  staticNames,
  termClause,
} from '../rewrite/language.ts';
import {
  forestOf,
  leavesOfTree,
  type PlacedCut,
  type PlacedLeaf,
  type PlanForest,
  type PlanTree,
} from './cheapest-plan.ts';
import { asWritten, isRewrite, type Leaf, type PlanTable, type RoleTable } from './plan-table.ts';

/** One rewrite of the chosen plan. */
export interface ChosenStep {
  /** The e-node of the rewrite or spelling. For a cut that also partitions, that of the partitioning. */
  readonly node: NodeId;
  /** The position of the rewritten component in the placement before the step. */
  readonly position: number;
}

export interface Placed {
  readonly placement: Placement;
  /** Picoseconds per command on the busiest process of each component, in placement order. */
  readonly periods: readonly number[];
}

/** Flattens a plan into its components, forwards and introduced relations. */
export function placeForest(table: PlanTable, forest: PlanForest): Placed {
  const components: PlacedComponent[] = [];
  const periods: number[] = [];
  const forwards: PlacedForward[] = [];
  const kept = new Map<string, Relation>();
  // `by` is the rule that moved the subtree, or null if the subtree stays in its role's process.
  const visit = (tree: PlanTree, by: string | null): void => {
    if (tree.kind === 'leaf') {
      components.push(placedComponent(table, tree, by));
      periods.push(tree.period);
      for (const relation of keptIn(table, tree.leaf)) kept.set(relation.name, relation);
      return;
    }
    forwards.push(...tree.cut.forwards.map((forward) => placedForward(tree, forward)));
    visit(tree.stay, by);
    visit(tree.move, tree.cut.rule);
  };
  for (const tree of forest.trees) visit(tree, null);
  return { placement: { components, forwards, kept: [...kept.values()] }, periods };
}

/** Replaces the clauses of the component at `position` by another spelling. */
export function respelled(
  base: Program,
  { placement, periods }: Placed,
  position: number,
  { component, role }: ComponentView,
): Placed {
  const clauses = component.clauses.map(clausesAsWritten(base));
  const components = placement.components.with(position, {
    ...at(placement.components, position),
    clauses,
  });
  const known = [...placement.kept, ...(roleNamed(base, component.role)?.relations ?? [])];
  const added = role.relations.filter(({ name }) => known.every((each) => each.name !== name));
  return { placement: { ...placement, components, kept: [...placement.kept, ...added] }, periods };
}

/** Returns the plan's rewrites role by role, in pre-order. */
export function stepsOf(forest: PlanForest): readonly ChosenStep[] {
  const steps: ChosenStep[] = [];
  let position = 0;
  const visit = (tree: PlanTree): void => {
    if (tree.kind === 'leaf') {
      const { partitioning, component } = tree.leaf;
      if (isRewrite(tree.leaf)) steps.push({ node: partitioning?.node ?? component, position });
      position += 1;
      return;
    }
    const own = ownPartitioning(tree);
    steps.push({ node: own ?? tree.cut.node, position });
    visit(tree.stay);
    if (own === null) visit(tree.move);
    else position += 1;
  };
  for (const tree of forest.trees) visit(tree);
  return steps;
}

/**
 * Returns the e-node with which a cut's own rule partitions the moved component, or null. The cut
 * generates the clauses that make this partitioning correct, so the two are one step.
 */
function ownPartitioning({ cut, move }: PlacedCut): NodeId | null {
  const partitioning = move.kind === 'leaf' ? move.leaf.partitioning : null;
  return partitioning?.rule === cut.rule ? partitioning.node : null;
}

/** Returns the intermediate plan after the first `count` steps of `stepsOf`. */
export function forestAfterSteps(table: PlanTable, forest: PlanForest, count: number): PlanForest {
  let remaining = count;
  const keepSteps = (tree: PlanTree, role: RoleTable): PlanTree => {
    if (tree.kind === 'leaf' && !isRewrite(tree.leaf)) return tree;
    if (remaining === 0) return undoSteps(role, tree);
    remaining -= 1;
    if (tree.kind === 'leaf') return tree;
    const stay = keepSteps(tree.stay, role);
    const move = ownPartitioning(tree) === null ? keepSteps(tree.move, role) : tree.move;
    return { ...tree, stay, move };
  };
  // A role without steps is as written, although its first step may match another spelling.
  const treeOf = (role: RoleTable, index: number): PlanTree =>
    remaining === 0 ? unsplit(role, role.root) : keepSteps(at(forest.trees, index), role);
  return forestOf(table, table.roles.map(treeOf));
}

/** Returns the plan without any rewrite. */
export function originalForest(table: PlanTable): PlanForest {
  return forestOf(
    table,
    table.roles.map((role) => unsplit(role, role.root)),
  );
}

/** Returns the table without its rewrites, which is the same object if it has none. */
export const withoutRefinements: (table: PlanTable) => PlanTable = memoized((table: PlanTable) => {
  const isPlain = ({ classes }: RoleTable) => classes.flatMap(({ nodes }) => nodes).length === 1;
  if (table.roles.every(isPlain)) return table;
  const roles = table.roles.map((role) => {
    return { ...role, classes: [{ id: role.root, nodes: [unsplit(role, role.root).leaf] }] };
  });
  return { ...table, roles };
});

function undoSteps(role: RoleTable, tree: PlanTree): PlanTree {
  if (tree.kind === 'cut') return unsplit(role, tree.plan);
  const leaf = { ...tree.leaf, partitioning: null, shareOf: () => 1 };
  return { kind: 'leaf', leaf, processes: 1, period: leaf.picoseconds };
}

/** Returns the plan that runs a class's whole component on one process. Every class has one. */
function unsplit({ classes }: RoleTable, plan: ClassId): PlacedLeaf {
  const leaf = asWritten(classes.find((each) => each.id === plan)?.nodes ?? []);
  return { kind: 'leaf', leaf, processes: 1, period: leaf.picoseconds };
}

function placedComponent(table: PlanTable, tree: PlacedLeaf, by: string | null): PlacedComponent {
  const { view, partitioning } = tree.leaf;
  const written = clausesAsWritten(table.searched.base);
  return {
    role: view.component.role,
    home: by === null,
    by: by ?? partitioning?.rule ?? 'original',
    clauses: view.component.clauses.map(written),
    relayed: view.component.relayed,
    policy: partitioning?.policy ?? null,
    instances: tree.processes,
  };
}

/**
 * Returns a function that maps a clause in e-graph normal form back to its source form. Otherwise,
 * reordered literals and computed arguments turned into conditions would look like changes that no
 * rewrite made. A clause that a rewrite changed gets its lookups back.
 */
export const clausesAsWritten: (base: Program) => (clause: Clause) => Clause = memoized(
  (base: Program): ((clause: Clause) => Clause) => {
    const statics = staticNames(base);
    const written = new Map<string, { clause: Clause; key: string }>();
    for (const clause of base.roles.flatMap(({ clauses }) => clauses)) {
      const normalForm = termClause(clauseTerm(clause, statics));
      written.set(clause.id, { clause, key: canonicalJson(normalForm) });
    }
    const restore = restoringLookups(base);
    return memoized((clause: Clause) => {
      const known = written.get(clause.id);
      return known !== undefined && known.key === canonicalJson(clause)
        ? known.clause
        : restore(clause);
    });
  },
);

function placedForward(tree: PlanTree, forward: Forward): PlacedForward {
  const views = leavesOfTree(tree).map((each) => each.leaf.view);
  const channels = views.flatMap((view) => view.channels);
  const channel = channels.find((each) => each.name === forward.name);
  return {
    channel: defined(channel, 'views hold every channel that rewrites introduced'),
    relays: forward.relays,
    ...(forward.counts === undefined ? {} : { counts: forward.counts }),
  };
}

/** Returns the relations that persist forwarded facts, which the base role does not declare. */
function keptIn(table: PlanTable, leaf: Leaf): readonly Relation[] {
  const role = roleNamed(table.searched.base, leaf.view.component.role);
  const declared = new Set(role?.relations.map((relation) => relation.name));
  return leaf.view.role.relations.filter((relation) => !declared.has(relation.name));
}
