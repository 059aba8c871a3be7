/**
 * Places the nodes of a deployment on hosts and machines (ADR 49). A host is one process on one core.
 * No machine holds nodes of two members of one role in one group, and those members are spread evenly
 * over the zones.
 */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import { by, inOrder, sorted, sortedBy } from '../../base/order.ts';
import type { Deployment, PlacedMachine, PlanDocument, PlanRole } from './document.ts';

export type RoleSize = Pick<
  PlanRole,
  'name' | 'origin' | 'instances' | 'of' | 'groups' | 'numbered'
>;

export interface Hardware {
  /** The most hosts on one machine. */
  readonly cores: number;
  /** The default is 1. */
  readonly zones?: number;
  /**
   * The roles whose members are interchangeable, with the number of them of which one must survive.
   * Their further members may be on any machine.
   */
  readonly spares: ReadonlyMap<string, number>;
}

export const zonesMax = 32;

/** Up to this many HTTP connections all go to the first host. They leave its core idle time. */
export const fewConnections = 32;

/** Returns how many of these shared hosts serve HTTP. Without a number of clients, the load is the peak. */
export function gatewaysOn(hosts: number, clients: number = Infinity): number {
  return clients <= fewConnections ? 1 : hosts;
}

/** One node of a role. All numbers start at 0. */
export interface PlacedNode {
  readonly role: string;
  readonly group: number;
  readonly member: number;
  readonly partition: number;
}

type Machine = readonly PlacedNode[];

/** The members that must be on different machines, each as a list of its nodes. */
type Peers = readonly (readonly PlacedNode[])[];

export function nodeCount(roles: readonly RoleSize[]): number {
  return sum(roles.map(({ instances, of, groups = 1 }) => instances * of * groups));
}

/** Returns the nodes of each host. */
export function hostsOf(placement: readonly PlacedMachine[]): readonly (readonly string[])[] {
  return placement.flatMap(({ nodes, hosts = [nodes] }) => hosts);
}

/** Checks whether some host runs several nodes. */
export function sharesHosts({ placement = [] }: Pick<Deployment, 'placement'>): boolean {
  return hostsOf(placement).some((nodes) => nodes.length > 1);
}

/** Returns the placement if it binds a scheduler, which it does with `--cores` or `--zones`. */
export function bindingPlacement({ plan, cost }: PlanDocument): PlanDocument['plan']['placement'] {
  return cost.cores === undefined ? undefined : plan.placement;
}

/** Gives each node a host of its own, on as few machines as a greedy search can. */
export function placeOnMachines(
  roles: readonly RoleSize[],
  hardware: Hardware,
): readonly PlacedMachine[] {
  const { cores, spares, zones = 1 } = hardware;
  let members = 0;
  const sets = peersOf(roles, spares).map((peers) => groupBy(peers, () => members++ % zones));
  const machines = upTo(zones).flatMap((zone) => {
    const local = sets.map((byZone) => byZone.get(zone)).filter((peers) => peers !== undefined);
    return placeInZone(local, cores).map((nodes) => ({ zone, hosts: nodes.map((node) => [node]) }));
  });
  return withNames(machines, roles);
}

interface HostedMachine {
  readonly zone: number;
  readonly hosts: readonly (readonly PlacedNode[])[];
}

function withNames(
  machines: readonly HostedMachine[],
  roles: readonly RoleSize[],
): readonly PlacedMachine[] {
  return machines.map(({ zone, hosts: all }, machine) => {
    const used = all.filter((host) => host.length > 0);
    const hosts = used.map((host) => host.map((node) => nodeName(node, roles)));
    return { machine, zone, nodes: hosts.flat(), ...(hosts.length > 1 && { hosts }) };
  });
}

function placeInZone(local: readonly Peers[], cores: number): readonly Machine[] {
  if (cores === 1) return local.flat(2).map((node) => [node]);
  const sets = sortedBy(local, (peers) => -peers.flat().length);
  // A large member can fill a machine that a larger group needs, so that order is tried too.
  const orders = [sets, sortedBy(sets, (peers) => -peers.length)];
  const spans = sets.map((peers) => peers.length * Math.ceil(at(peers, 0).length / cores));
  for (let count = Math.max(Math.ceil(sets.flat(2).length / cores), ...spans); ; count++) {
    for (const order of orders) {
      const machines = Array.from({ length: count }, (): PlacedNode[] => []);
      const fits = order.every((peers) => placePeers(peers, machines, cores));
      if (fits) return machines.filter((machine) => machine.length > 0);
    }
  }
}

function peersOf(roles: readonly RoleSize[], spares: Hardware['spares']): readonly Peers[] {
  return [...groupBy(roles, ({ origin }) => origin)].flatMap(([origin, components]) => {
    const { of, groups = 1 } = at(components, 0);
    const apart = spares.get(origin) ?? of;
    return upTo(groups).flatMap((group) => {
      const members = upTo(of).map((member) =>
        components.flatMap(({ name: role, instances }) =>
          upTo(instances).map((partition) => ({ role, group, member, partition })),
        ),
      );
      return [members.slice(0, apart), ...members.slice(apart).map((member) => [member])];
    });
  });
}

function upTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index);
}

/**
 * Gives each member one of the emptiest machines, and further ones if it needs them. Returns false
 * if the machines run out.
 */
function placePeers(peers: Peers, machines: readonly PlacedNode[][], cores: number): boolean {
  const { role } = at(at(peers, 0), 0);
  const unused = sorted(
    machines.filter((machine) => machine.length < cores),
    inOrder<Machine>(
      by((machine) => machine.length),
      by((machine) => machine.filter((each) => each.role === role).length),
    ),
  ).slice();
  if (unused.length < peers.length) return false;
  const firsts = leastRepeating(unused.splice(0, peers.length), peers, (machine) => machine);
  return peers.every((nodes, index) => {
    let machine: PlacedNode[] | undefined = at(firsts, index);
    for (const node of nodes) {
      if (machine.length === cores) machine = unused.shift();
      if (machine === undefined) return false;
      machine.push(node);
    }
    return true;
  });
}

/** Returns the fewest machines that keep the members of each role apart. */
export function fewestMachines(roles: readonly RoleSize[], spares: Hardware['spares']): number {
  return Math.max(...roles.map(({ origin, of }) => spares.get(origin) ?? of));
}

/** A placement in which nodes share hosts. */
export interface SharedHosts {
  readonly placement: readonly PlacedMachine[];
  /** The summed cost of the busiest host's nodes, and the role of the most expensive of them. */
  readonly cost: number;
  readonly bottleneck: string;
  /** By role: the summed cost of the busiest host that has one of its nodes. */
  readonly hostCosts: ReadonlyMap<string, number>;
}

/** Returns what a node costs a host that has these nodes. */
export type NodeCost = (node: PlacedNode, host: readonly PlacedNode[]) => number;

/**
 * Balances the nodes over the hosts of `count` machines, which must be at least `fewestMachines`.
 * The most expensive members go first, each to the host that is then least loaded (Graham's longest
 * processing time rule).
 */
export function shareHosts(
  roles: readonly RoleSize[],
  { cores, spares, zones = 1 }: Hardware,
  count: number,
  costOf: NodeCost,
): SharedHosts {
  const loadOf = (nodes: readonly PlacedNode[]): number =>
    nodes.reduce((total, node) => total + costOf(node, nodes), 0);
  const loads = new Map<readonly PlacedNode[], number>();
  const lightest = (hosts: readonly PlacedNode[][]) =>
    hosts.reduce((a, b) => ((loads.get(b) ?? 0) < (loads.get(a) ?? 0) ? b : a));
  const machines = upTo(count).map((number) => ({
    zone: number % zones,
    hosts: upTo(cores).map((): PlacedNode[] => []),
  }));
  const turns = peersOf(roles, spares).flatMap((peers) => {
    const taken: typeof machines = [];
    // The parts of a member would have to stay in one zone.
    const machinesMax = zones === 1 ? Math.floor(count / peers.length) : 1;
    return inParts(peers, cores, machinesMax).flatMap((part) =>
      // The standbys of a leader wait for their own turn, and fill what the busy nodes leave.
      Array.from(groupBy(part, loadOf), ([cost, members]) => ({ cost, members, taken })),
    );
  });
  for (const { members, taken } of sortedBy(turns, (each) => -each.cost)) {
    const free = machines.filter((machine) => !taken.includes(machine));
    const byLoad = sortedBy(free, ({ hosts }) => loadOf(lightest(hosts).concat(at(members, 0))));
    const spread =
      zones === 1
        ? byLoad
        : acrossZones([...taken, ...byLoad]).filter((machine) => !taken.includes(machine));
    const chosen = spread.slice(0, members.length);
    taken.push(...chosen);
    const rotated = leastRepeating(chosen, members, ({ hosts }) => hosts.flat());
    for (const [index, { hosts }] of rotated.entries()) {
      for (const node of at(members, index)) {
        const host = lightest(hosts);
        host.push(node);
        loads.set(host, loadOf(host));
      }
    }
  }
  const used = machines.filter(({ hosts }) => hosts.some((host) => host.length > 0));
  const busiestFirst = sortedBy(
    used.flatMap(({ hosts }) => hosts),
    (host) => -loadOf(host),
  );
  const busiest = at(busiestFirst, 0);
  const hostCosts = new Map(
    busiestFirst
      .toReversed()
      .flatMap((host) => host.map(({ role }) => [role, loads.get(host) ?? 0] as const)),
  );
  const { role } = at(
    sortedBy(busiest, (node) => -costOf(node, busiest)),
    0,
  );
  return { placement: withNames(used, roles), cost: loadOf(busiest), bottleneck: role, hostCosts };
}

/** Divides the nodes of every member alike, so that each has a core if the member's machines suffice. */
function inParts(peers: Peers, cores: number, machinesMax: number): readonly Peers[] {
  const parts = Math.min(machinesMax, Math.ceil(at(peers, 0).length / cores));
  return upTo(parts).map((part) =>
    peers.map((nodes) => nodes.filter((_, index) => index % parts === part)),
  );
}

/** Puts the first machine of each zone before any second one, and so on. Otherwise keeps the order. */
function acrossZones<M extends HostedMachine>(machines: readonly M[]): readonly M[] {
  const byZone = [...groupBy(machines, ({ zone }) => zone).values()];
  const ranks = new Map(
    byZone.flatMap((local) => local.map((each, rank) => [each, rank] as const)),
  );
  return sortedBy(machines, (machine) => ranks.get(machine) ?? 0);
}

/**
 * Rotates the machines so that members with the same number in other groups are elsewhere. A log
 * tends to elect its first member, so this spreads the leaders. Within a group, equal numbers then meet
 * where they can, so that a command needs no message from the first batcher to the leader.
 */
function leastRepeating<M>(
  machines: readonly M[],
  peers: Peers,
  nodesOn: (machine: M) => Machine,
): readonly M[] {
  const rotations = machines.map((_, shift) => [
    ...machines.slice(shift),
    ...machines.slice(0, shift),
  ]);
  // Counts the residents that share a member number, and their role or group, with the node that comes.
  const meetings = (rotation: readonly M[], shared: 'role' | 'group'): number =>
    rotation.flatMap((machine, index) => {
      const node = at(at(peers, index), 0);
      const namesakes = nodesOn(machine).filter(({ member }) => member === node.member);
      return namesakes.filter((resident) => resident[shared] === node[shared]);
    }).length;
  const order = inOrder<readonly M[]>(
    by((rotation) => meetings(rotation, 'role')),
    by((rotation) => -meetings(rotation, 'group')),
  );
  return at(sorted(rotations, order), 0);
}

/** Says what is wrong with a placement, which its owner may have edited. Returns null if nothing. */
export function findMisplaced(
  machines: readonly PlacedMachine[],
  roles: readonly RoleSize[],
  { cores, spares, zones = 1 }: Hardware,
): string | null {
  const [malformed] = machines.flatMap(
    (each, index) => whyMalformed(each, index, cores, zones) ?? [],
  );
  if (malformed !== undefined) return malformed;
  const name = (node: PlacedNode): string => nodeName(node, roles);
  const machineOf = new Map(
    machines.flatMap(({ machine, nodes }) => nodes.map((each) => [each, machine] as const)),
  );
  for (const peers of peersOf(roles, spares)) {
    const residents = new Map<number, PlacedNode>();
    for (const node of peers.flat()) {
      const machine = machineOf.get(name(node));
      if (machine === undefined) return `${name(node)} is on no machine`;
      const other = residents.get(machine) ?? node;
      if (other.member !== node.member) {
        return `${name(other)} and ${name(node)} would fail together on machine ${machine}`;
      }
      residents.set(machine, node);
    }
    for (const [zone, local] of groupBy(residents, ([machine]) => at(machines, machine).zone)) {
      const members = new Set(local.map(([, { member }]) => member));
      if (members.size <= Math.ceil(peers.length / zones)) continue;
      return `${local.map(([, each]) => name(each)).join(' and ')} would fail together in zone ${zone}`;
    }
  }
  const isExact = machines.flatMap(({ nodes }) => nodes).length === nodeCount(roles);
  return isExact ? null : 'it lists a node twice, or one that the plan does not have';
}

function whyMalformed(
  { machine, zone, nodes, hosts = [nodes] }: PlacedMachine,
  index: number,
  cores: number,
  zones: number,
): string | null {
  if (machine !== index) return `machine ${machine} stands where machine ${index} should`;
  if (zone >= zones) return `machine ${machine} is in zone ${zone}, but the last is ${zones - 1}`;
  if (hosts.length > cores)
    return `machine ${machine} has more hosts than its ${counted(cores, 'core')}`;
  if (hosts.some((host) => host.length === 0))
    return `machine ${machine} has a host without a node`;
  const isSame = hosts.flat().toSorted().join() === nodes.toSorted().join();
  return isSame ? null : `the \`hosts\` of machine ${machine} do not hold exactly its \`nodes\``;
}

/** Names a node as `role.group:member/partition`, without the numbers that are always 0. */
function nodeName(node: PlacedNode, roles: readonly RoleSize[]): string {
  const {
    groups = 1,
    of = 1,
    numbered = of > 1,
    instances = 1,
  } = roles.find(({ name }) => name === node.role) ?? {};
  const group = groups > 1 ? `.${node.group}` : '';
  const member = numbered ? `:${node.member}` : '';
  const partition = instances > 1 ? `/${node.partition}` : '';
  return node.role + group + member + partition;
}
