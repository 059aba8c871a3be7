/**
 * Places the processes of a deployment on machines with several cores (ADR 49). Each process gets a
 * core, and no machine holds processes of two members of one group. The members of a group are
 * spread evenly over the zones.
 */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { by, inOrder, sorted, sortedBy } from '../../base/order.ts';
import type { PlacedMachine, PlanRole } from './document.ts';

export type RoleSize = Pick<
  PlanRole,
  'name' | 'origin' | 'instances' | 'of' | 'groups' | 'numbered'
>;

export interface Hardware {
  /** The most processes on one machine. */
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

/** One process of a role. All numbers start at 0. */
interface PlacedProcess {
  readonly role: string;
  readonly group: number;
  readonly member: number;
  readonly partition: number;
}

type Machine = readonly PlacedProcess[];

/** The members that must be on different machines, each as a list of its processes. */
type Peers = readonly (readonly PlacedProcess[])[];

export function processesOf(roles: readonly RoleSize[]): number {
  return sum(roles.map(({ instances, of, groups = 1 }) => instances * of * groups));
}

/** Places the processes on as few machines as a greedy search can. */
export function placeOnMachines(
  roles: readonly RoleSize[],
  hardware: Hardware,
): readonly PlacedMachine[] {
  const { cores, spares, zones = 1 } = hardware;
  let members = 0;
  const sets = peersOf(roles, spares).map((peers) => groupBy(peers, () => members++ % zones));
  const machines = upTo(zones).flatMap((zone) => {
    const local = sets.map((byZone) => byZone.get(zone)).filter((peers) => peers !== undefined);
    return placeInZone(local, cores).map((processes) => ({
      zone,
      nodes: processes.map((each) => processName(each, roles)),
    }));
  });
  return machines.map((each, machine) => ({ machine, ...each }));
}

function placeInZone(local: readonly Peers[], cores: number): readonly Machine[] {
  const sets = sortedBy(local, (peers) => -peers.flat().length);
  // A large member can fill a machine that a larger group needs, so that order is tried too.
  const orders = [sets, sortedBy(sets, (peers) => -peers.length)];
  const spans = sets.map((peers) => peers.length * Math.ceil(at(peers, 0).length / cores));
  for (let count = Math.max(Math.ceil(sets.flat(2).length / cores), ...spans); ; count++) {
    for (const order of orders) {
      const machines = Array.from({ length: count }, (): PlacedProcess[] => []);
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
function placePeers(peers: Peers, machines: readonly PlacedProcess[][], cores: number): boolean {
  const { role } = at(at(peers, 0), 0);
  const unused = sorted(
    machines.filter((machine) => machine.length < cores),
    inOrder<Machine>(
      by((machine) => machine.length),
      by((machine) => machine.filter((each) => each.role === role).length),
    ),
  ).slice();
  if (unused.length < peers.length) return false;
  const firsts = leastRepeating(unused.splice(0, peers.length), peers);
  return peers.every((processes, index) => {
    let machine: PlacedProcess[] | undefined = at(firsts, index);
    for (const process of processes) {
      if (machine.length === cores) machine = unused.shift();
      if (machine === undefined) return false;
      machine.push(process);
    }
    return true;
  });
}

/**
 * Rotates the machines so that members with the same number in other groups are elsewhere. A log
 * tends to elect the same number in every group, so this spreads the leaders.
 */
function leastRepeating<M extends Machine>(machines: readonly M[], peers: Peers): readonly M[] {
  const rotations = machines.map((_, by) => [...machines.slice(by), ...machines.slice(0, by)]);
  const repeats = (machine: Machine, index: number): number => {
    const { role, member } = at(at(peers, index), 0);
    return machine.filter((each) => each.role === role && each.member === member).length;
  };
  return at(
    sortedBy(rotations, (rotation) => sum(rotation.map(repeats))),
    0,
  );
}

/** Says what is wrong with a placement, which its owner may have edited. Returns null if nothing. */
export function findMisplaced(
  machines: readonly PlacedMachine[],
  roles: readonly RoleSize[],
  { cores, spares, zones = 1 }: Hardware,
): string | null {
  for (const [index, { machine, zone, nodes }] of machines.entries()) {
    if (machine !== index) return `machine ${machine} stands where machine ${index} should`;
    if (zone >= zones) return `machine ${machine} is in zone ${zone}, but the last is ${zones - 1}`;
    if (nodes.length > cores)
      return `machine ${machine} has more processes than its ${cores} cores`;
  }
  const name = (process: PlacedProcess): string => processName(process, roles);
  const machineOf = new Map(
    machines.flatMap(({ machine, nodes }) => nodes.map((each) => [each, machine] as const)),
  );
  for (const peers of peersOf(roles, spares)) {
    const residents = new Map<number, PlacedProcess>();
    for (const process of peers.flat()) {
      const machine = machineOf.get(name(process));
      if (machine === undefined) return `${name(process)} is on no machine`;
      const other = residents.get(machine) ?? process;
      if (other.member !== process.member) {
        return `${name(other)} and ${name(process)} would fail together on machine ${machine}`;
      }
      residents.set(machine, process);
    }
    for (const [zone, local] of groupBy(residents, ([machine]) => at(machines, machine).zone)) {
      const members = new Set(local.map(([, { member }]) => member));
      if (members.size <= Math.ceil(peers.length / zones)) continue;
      return `${local.map(([, each]) => name(each)).join(' and ')} would fail together in zone ${zone}`;
    }
  }
  const isExact = machines.flatMap(({ nodes }) => nodes).length === processesOf(roles);
  return isExact ? null : 'it lists a process twice, or one that the plan does not have';
}

/** Names a process as `role.group:member/partition`, without the numbers that are always 0. */
function processName(process: PlacedProcess, roles: readonly RoleSize[]): string {
  const {
    groups = 1,
    of = 1,
    numbered = of > 1,
    instances = 1,
  } = roles.find(({ name }) => name === process.role) ?? {};
  const group = groups > 1 ? `.${process.group}` : '';
  const member = numbered ? `:${process.member}` : '';
  const partition = instances > 1 ? `/${process.partition}` : '';
  return process.role + group + member + partition;
}
