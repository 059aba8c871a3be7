/**
 * The plan table, which precomputes everything that extraction needs: the plan classes reachable
 * from each role, children first, and each component's processor time and machine count.
 *
 * Times are whole picoseconds, so that sums do not depend on their order and ties are exact.
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { stronglyConnected } from '../../base/graph.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { groupsOf, membersOf, partitionsOf } from '../../language/ir/size.ts';
import type { Hardware } from '../../language/plan/machines.ts';
import type { ComponentView } from '../rewrite/component-view.ts';
import type { Forward, Policy } from '../rewrite/language.ts';
import type { PlanNode } from '../rewrite/space.ts';
import { checkpointTime } from './checkpoints.ts';
import { type ComponentLoad, type Count, componentLoad, type Measured } from './component-load.ts';
import { type CostModel, fixedTimeOf, timeOf } from './cost-model.ts';
import type { Counts } from './count.ts';
import { type CommandPath, commandPath } from './critical-path.ts';
import { busiestShare, heaviestShare } from './skew.ts';

/**
 * The view of `SearchSpace` that extraction uses. A plan class holds the implementations of one
 * component: on one process, partitioned by a policy, or cut into two components.
 */
export interface PlanSpace {
  readonly planNodes: (plan: ClassId) => readonly PlanNode[];
  readonly viewOf: (component: NodeId) => ComponentView;
  readonly roleOf: (component: NodeId) => string;
}

/** Returns the space without some of its rewrites. */
export function spaceWithout(space: PlanSpace, isExcluded: (node: NodeId) => boolean): PlanSpace {
  return {
    viewOf: (component) => space.viewOf(component),
    roleOf: (component) => space.roleOf(component),
    planNodes: (plan) =>
      space.planNodes(plan).filter((each) => each.kind === 'alone' || !isExcluded(each.node)),
  };
}

/** A role of the base program and the class of its plans. */
export interface PlanRoot {
  readonly role: string;
  readonly plan: ClassId;
}

export interface SearchedSpace {
  readonly base: Program;
  readonly space: PlanSpace;
  readonly roots: readonly PlanRoot[];
  /** The e-nodes of other spellings of whole roles, which may run without a refinement. */
  readonly spellings?: readonly NodeId[];
}

/**
 * The fields of a `ComponentView` that a plan needs. The view's program is dropped to save memory,
 * since each one lists all roles and there are many components.
 */
export interface LeafView extends Pick<ComponentView, 'component' | 'role'> {
  readonly channels: readonly Channel[];
}

/** A leaf of a plan: a component that runs on its own processes. */
export interface Leaf {
  readonly kind: 'leaf';
  /** The e-node of the component. */
  readonly component: NodeId;
  readonly view: LeafView;
  /** The partitioning rewrite. If null, the component keeps the process count of its role. */
  readonly partitioning: {
    readonly node: NodeId;
    readonly rule: string;
    readonly policy: Policy;
  } | null;
  /** Marks a whole role that only equations have rewritten. */
  readonly isRespelled?: true;
  readonly load: ComponentLoad;
  /** Processor time per command, summed over the component's processes of the busiest member. */
  readonly picoseconds: number;
  /** The part of that time which each of those processes spends in full. */
  readonly fixed: number;
  /** Messages sent and received per command, summed over the same processes. */
  readonly messages: number;
  /** The machines that it takes to give every member one process of this leaf. */
  readonly machines: number;
  /** Returns the busiest process's share of the work, from 0 to 1. */
  readonly shareOf: (processes: number) => number;
  /** The share of messages with the most frequent key, in millionths. 0 if not partitioned. */
  readonly heaviest: number;
  /** The total number of columns in the policy's keys. */
  readonly keyColumns: number;
  /** A canonical name for the clauses and the policy, independent of e-graph ids. */
  readonly key: string;
}

/** A decoupling rewrite, which splits a component into a staying and a moved one. */
export interface Cut {
  readonly kind: 'cut';
  readonly node: NodeId;
  readonly rule: string;
  readonly forwards: readonly Forward[];
  readonly stay: ClassId;
  readonly move: ClassId;
}

export interface PlanClass {
  readonly id: ClassId;
  readonly nodes: readonly (Leaf | Cut)[];
}

export interface RoleTable {
  readonly role: string;
  readonly root: ClassId;
  /** The reachable classes, with children before parents except in cycles. */
  readonly classes: readonly PlanClass[];
  readonly cyclic: boolean;
  /** The load of each further member, as a share of the first one's. */
  readonly followerShare?: number;
  /** The microseconds per command that a member spends on checkpoints. */
  readonly checkpointTime?: number;
}

export interface PlanTable {
  readonly searched: SearchedSpace;
  readonly model: CostModel;
  readonly roles: readonly RoleTable[];
  /** The critical path of a command in the base program. */
  readonly path: CommandPath | null;
  /** The numbers that are still open, and those that `withCounts` has fixed. */
  readonly counts: readonly Count[];
  readonly chosen: Counts;
  /** Present if nodes may share the hosts of such machines. */
  readonly sharedOn?: Hardware;
  /** Restricts shared hosts to the plans with a cut or a partitioning, or to those without. */
  readonly packsOnly?: 'refined' | 'plain';
  /** The number of passes and client routes that its plans need. A plan must gain by them. */
  readonly extras?: number;
  /** True if a command waits for a batch. */
  readonly isBatched?: boolean;
  /** If this table pays for reordered messages: the one that does not. */
  readonly inOrder?: PlanTable;
}

/** Builds the plan table, with one plan class per time slice. */
export function* planTable(
  searched: SearchedSpace,
  measured: Measured,
  model: CostModel,
): TimeSliced<PlanTable> {
  const context: Context = { searched, measured, model, leaves: new Map() };
  const roles: RoleTable[] = [];
  for (const { role, plan } of searched.roots) roles.push(yield* roleTable(role, plan, context));
  const { counts = [] } = measured;
  const isBatched = counts.some(({ role }) => role !== null);
  return { searched, model, roles, path: commandPath(measured), counts, chosen: {}, isBatched };
}

function* roleTable(role: string, plan: ClassId, context: Context): TimeSliced<RoleTable> {
  const nodes = new Map<ClassId, readonly (Leaf | Cut)[]>();
  const pending = [plan];
  for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
    if (nodes.has(id)) continue;
    yield;
    const found = nodesOf(id, context);
    nodes.set(id, id === plan ? [...found, ...cheaperSpellings(found, context)] : found);
    pending.push(...found.flatMap(childrenOf));
  }
  const sccs = stronglyConnected([...nodes.keys()], (id) =>
    (nodes.get(id) ?? []).flatMap(childrenOf),
  );
  const order = sccs.flatMap((scc) => scc.nodes);
  return {
    role,
    root: plan,
    classes: order.map((id) => ({ id, nodes: nodes.get(id) ?? [] })),
    cyclic: sccs.some((scc) => scc.cyclic),
    followerShare: context.measured.profile.followerShares?.[role] ?? 1,
    checkpointTime: checkpointTime(context.measured, role, context.model),
  };
}

/** Returns the spellings that beat a role as written by more than the model's error. */
function cheaperSpellings(plans: readonly (Leaf | Cut)[], context: Context): readonly Leaf[] {
  const written = asWritten(plans);
  const { searched, model } = context;
  return (searched.spellings ?? [])
    .filter((node) => searched.space.roleOf(node) === written.view.component.role)
    .map((node): Leaf => ({ ...unpartitionedLeaf(node, context), isRespelled: true }))
    .filter(({ picoseconds }) => picoseconds * (1 + model.tolerance) < written.picoseconds);
}

/** Checks whether a plan node is the result of a rule. */
export function isRewrite(node: Leaf | Cut): boolean {
  return node.kind === 'cut' || node.partitioning !== null || node.isRespelled === true;
}

/** Returns the node of a plan class that runs its component unchanged. */
export function asWritten(nodes: readonly (Leaf | Cut)[]): Leaf {
  const found = nodes.find((node): node is Leaf => !isRewrite(node));
  return defined(found, 'every plan class has its component on one process');
}

/** Returns the busiest process's picoseconds per command, with `processes` processes per member. */
export function periodOf(leaf: Leaf, processes: number): number {
  return leaf.fixed + (leaf.picoseconds - leaf.fixed) * leaf.shareOf(processes);
}

/** Returns the table with only the allowed plan nodes. */
export function withOnly(table: PlanTable, isAllowed: (node: Leaf | Cut) => boolean): PlanTable {
  const roles = table.roles.map((role) => ({
    ...role,
    classes: role.classes.map(({ id, nodes }) => ({ id, nodes: nodes.filter(isAllowed) })),
  }));
  return { ...table, roles };
}

/** Returns the table in which no plan without a cut or a partitioning shares hosts. */
export function packingOnlyRefined({ sharedOn, packsOnly, ...apart }: PlanTable): PlanTable {
  return sharedOn && packsOnly !== 'plain' ? { ...apart, sharedOn, packsOnly: 'refined' } : apart;
}

export function leavesOf(table: Pick<PlanTable, 'roles'>): readonly Leaf[] {
  return table.roles
    .flatMap(({ classes }) => classes)
    .flatMap(({ nodes }) => nodes)
    .filter((node) => node.kind === 'leaf');
}

/**
 * Adds a partitioning of each leaf that no rule has proposed, to find a bound. It divides this share of
 * the leaf's work evenly, at no cost but that of waking up and flushing. A plan with it cannot be lowered.
 */
export function withEvenPartitions(
  table: PlanTable,
  divisibleOf: (leaf: Leaf) => number,
): PlanTable {
  const extended = ({ id, nodes }: PlanClass): PlanClass => {
    const partitioning = { node: id as NodeId, rule: '', policy: {} };
    const added = nodes.flatMap((leaf) => {
      if (leaf.kind === 'cut' || !(divisibleOf(leaf) > 0)) return [];
      const rest = 1 - divisibleOf(leaf);
      return {
        ...leaf,
        partitioning,
        shareOf: (processes: number) => Math.max(rest, 1 / processes),
      };
    });
    return { id, nodes: [...nodes, ...added] };
  };
  const roles = table.roles.map((role) => ({ ...role, classes: role.classes.map(extended) }));
  return { ...table, roles };
}

interface Context {
  readonly searched: SearchedSpace;
  readonly measured: Measured;
  readonly model: CostModel;
  /** Unpartitioned leaves by component id. Several plan nodes share one component. */
  readonly leaves: Map<string, Leaf>;
}

function copiesOf(program: Program, role: string): number {
  return groupsOf(program, role) * membersOf(program, role);
}

function childrenOf(node: Leaf | Cut): readonly ClassId[] {
  return node.kind === 'cut' ? [node.move, node.stay] : [];
}

function nodesOf(plan: ClassId, context: Context): readonly (Leaf | Cut)[] {
  return context.searched.space.planNodes(plan).map((found): Leaf | Cut => {
    if (found.kind === 'decouple') {
      const { node, rule, forwards, stay, move } = found;
      return { kind: 'cut', node, rule, forwards, stay, move };
    }
    const unpartitioned = unpartitionedLeaf(found.component, context);
    if (found.kind === 'alone') return unpartitioned;
    const { node, rule, policy } = found;
    const machines = copiesOf(context.searched.base, unpartitioned.view.component.role);
    const key = `${unpartitioned.key} ${canonicalJson(policy)}`;
    const heaviest = Math.round(heaviestShare(unpartitioned.load, policy) * 1e6);
    const keyColumns = Object.values(policy).reduce((sum, columns) => sum + columns.length, 0);
    const partitioning = { node, rule, policy };
    const shareOf = busiestShare(unpartitioned.load, policy);
    return { ...unpartitioned, partitioning, shareOf, machines, heaviest, keyColumns, key };
  });
}

/**
 * Returns the component's leaf without partitioning. An already partitioned role keeps its
 * processes.
 */
function unpartitionedLeaf(component: NodeId, context: Context): Leaf {
  const known = context.leaves.get(String(component));
  if (known !== undefined) return known;
  const { searched, measured, model, leaves } = context;
  const view = searched.space.viewOf(component);
  const { role, clauses, relayed } = view.component;
  const load = componentLoad(view, measured);
  const leaf: Leaf = {
    kind: 'leaf',
    component,
    view: { component: view.component, role: view.role, channels: view.program.channels },
    partitioning: null,
    load,
    picoseconds: Math.round((timeOf(load.work, model.work) + load.functionTime) * 1e6),
    fixed: Math.round(fixedTimeOf(load.work, model.work) * 1e6),
    messages: load.work.receive + load.work.send,
    machines: copiesOf(searched.base, role) * partitionsOf(searched.base, role),
    shareOf: () => 1,
    heaviest: 0,
    keyColumns: 0,
    key: canonicalJson([role, clauses.map((clause) => clause.id), relayed]),
  };
  leaves.set(String(component), leaf);
  return leaf;
}
