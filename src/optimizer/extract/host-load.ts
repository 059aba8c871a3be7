/** The time that a node costs its host, which depends on the other nodes there (ADR 49). */

import { at, defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { nameComponents } from '../../language/plan/component-names.ts';
import { roleSize } from '../../language/plan/describe.ts';
import type { NodeCost, PlacedNode, RoleSize } from '../../language/plan/machines.ts';
import { leavesOfTree, type PlacedLeaf, type PlanForest, type PlanTree } from './cheapest-plan.ts';
import type { CostModel } from './cost-model.ts';
import { placeForest } from './place.ts';
import type { Leaf, PlanTable, RoleTable } from './plan-table.ts';

/** A role of a lowered plan. All times are picoseconds per command. */
export interface RoleCost extends RoleSize {
  readonly period: number;
  /** The part of `period` that goes to waking up and to sockets. Messages inside a host need neither. */
  readonly network: number;
  /** The part of `period` that goes to checkpoints. */
  readonly checkpoints: number;
  /** The load of each further member, as a share of the first one's. */
  readonly followerShare: number;
  /** The role before any cut, and the nodes that one of its members now has. */
  readonly uncut: { readonly role: string; readonly nodes: number };
  /** By uncut role: the share of this role's messages that it exchanges with that one. */
  readonly neighbours: ReadonlyMap<string, number>;
}

/** Returns the costs of a plan's components, by the names of the roles that they become. */
export function roleCosts(forest: PlanForest): ReadonlyMap<string, RoleCost> {
  const { table, trees } = forest;
  const costs = trees.flatMap((tree, index) => componentCosts(table, at(table.roles, index), tree));
  // The ideal plans of a bound have no cuts, and no placement to take names from.
  const names = trees.some(({ kind }) => kind === 'cut')
    ? nameComponents(table.searched.base, placeForest(table, forest).placement)
    : costs.map(({ name }) => name);
  return new Map(names.map((name, index) => [name, { ...at(costs, index), name }]));
}

/** Returns the costs of the components of one role, which all still have its name. */
function componentCosts(
  { searched: { base }, model }: PlanTable,
  { role, followerShare = 1, checkpointTime = 0 }: RoleTable,
  tree: PlanTree,
): readonly RoleCost[] {
  const declared = defined(roleNamed(base, role), 'a table has the roles of its program');
  const size = roleSize(base, declared);
  const instancesOf = ({ leaf, processes }: PlacedLeaf): number =>
    leaf.partitioning === null ? size.instances : processes;
  const leaves = leavesOfTree(tree);
  const uncut = { role, nodes: sum(leaves.map(instancesOf)) };
  return leaves.map((placed) => {
    const { leaf, period, processes } = placed;
    const writesToDisk = leaf.load.work.record > 0;
    return {
      ...size,
      instances: instancesOf(placed),
      period,
      network: Math.min(period, networkTime(leaf, model)),
      checkpoints: writesToDisk ? (1e6 * checkpointTime) / processes : 0,
      followerShare,
      uncut,
      neighbours: neighboursOf(leaf),
    };
  });
}

/** Returns the function that prices a node on a host. */
export function nodeCostOf(costs: ReadonlyMap<string, RoleCost>): NodeCost {
  const costOf = ({ role }: PlacedNode): RoleCost => defined(costs.get(role), 'a role has a cost');
  const shareOf = (node: PlacedNode): number =>
    node.member === 0 ? 1 : costOf(node).followerShare;
  return (node, host) => {
    const { period, network, checkpoints, neighbours } = costOf(node);
    let localShare = 0;
    let stalledShare = 0;
    for (const peer of host) {
      // The replicas of a group pause together. Another group with a node here waits for them too.
      if (peer.group !== node.group) stalledShare = Math.max(stalledShare, shareOf(peer));
      else {
        const { role, nodes } = costOf(peer).uncut;
        const ofRole = neighbours.get(role) ?? 0;
        localShare += (ofRole * shareOf(peer)) / (nodes * activeMembers(costOf(peer)));
      }
    }
    const saved = network * Math.min(1, localShare);
    return shareOf(node) * (period + checkpoints * stalledShare - saved);
  };
}

/** Returns the load of all members of a role, as a multiple of the first one's. */
export function activeMembers({ of: members, followerShare }: RoleCost): number {
  return 1 + (members - 1) * followerShare;
}

function networkTime({ load: { work } }: Leaf, { work: costs }: CostModel): number {
  return 1e6 * (work.batch * costs.batch + work.socket * costs.socket);
}

function neighboursOf({ view, load }: Leaf): ReadonlyMap<string, number> {
  const channels = new Map(view.channels.map((channel) => [channel.name, channel]));
  const flows = [
    ...load.arrivals.map(({ channel, messages }) => ({
      role: channels.get(channel)?.from,
      messages,
    })),
    ...view.component.clauses.map(({ id, head }) => ({
      role: channels.get(head.relation)?.to,
      messages: load.sent?.[id]?.messages ?? 0,
    })),
  ].filter(({ role, messages }) => messages > 0 && role !== view.component.role);
  const total = sum(flows.map(({ messages }) => messages));
  const shares = new Map<string, number>();
  for (const { role = '', messages } of flows) {
    shares.set(role, (shares.get(role) ?? 0) + messages / total);
  }
  return shares;
}
