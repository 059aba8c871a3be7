/** Nodes are placed on few machines, and the loss of one costs each group at most one member. */

import { expect, test } from 'vitest';
import { sum } from '../../../src/base/collections.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { PlacedMachine } from '../../../src/language/plan/document.ts';
import {
  fewestMachines,
  findMisplaced,
  hostsOf,
  type NodeCost,
  nodeCount,
  placeOnMachines,
  type RoleSize,
  shareHosts,
} from '../../../src/language/plan/machines.ts';

function role(name: string, of: number, more: Partial<RoleSize> = {}): RoleSize {
  return { name, origin: name, of, instances: 1, ...more };
}

function paxos(groups: number, batchers: number): readonly RoleSize[] {
  const log = [role('store', 3), role('proposer', 2), role('acceptor', 3)];
  return [...log.map((each) => ({ ...each, groups })), role('batcher', batchers)];
}

const spares = new Map([['batcher', 2]]);

function machinesOfMember(
  machines: readonly PlacedMachine[],
  name: string,
  number: number,
): number[] {
  return machines.flatMap(({ machine, nodes }) =>
    nodes.filter((each) => each.startsWith(name) && each.endsWith(`:${number}`)).map(() => machine),
  );
}

test('three groups and six batchers fill three machines with ten cores', () => {
  const machines = placeOnMachines(paxos(3, 6), { cores: 10, spares });
  expect(machines.map(({ nodes }) => nodes.length)).toEqual([10, 10, 10]);
});

test('members with the same number are on different machines in different groups', () => {
  const machines = placeOnMachines(paxos(3, 2), { cores: 16, spares });
  for (const name of ['store', 'proposer']) {
    for (const member of [0, 1])
      expect(machinesOfMember(machines, name, member)).toEqual([0, 1, 2]);
  }
});

test('a member with more processes than cores takes several machines of its own', () => {
  const roles = [role('server', 3), role('shard', 3, { origin: 'server', instances: 5 })];
  expect(placeOnMachines(roles, { cores: 4, spares })).toHaveLength(6);
});

test('a large single member leaves room for a group on every machine', () => {
  const roles = [role('leader', 1, { instances: 6 }), role('participant', 3)];
  expect(placeOnMachines(roles, { cores: 3, spares })).toHaveLength(3);
});

test('no machine holds two members of a group, for random plans (seed 0)', () => {
  const prng = Prng.fromSeed(0);
  const upTo = (most: number): number => 1 + prng.below(most);
  for (let run = 0; run < 300; run++) {
    const roles = ['a', 'b', 'c'].flatMap((origin) => {
      const base = role(origin, upTo(5), { groups: upTo(3) });
      return [base, { ...base, name: `${origin}2`, instances: upTo(6) }].slice(0, upTo(2));
    });
    const hardware = { cores: upTo(12), spares, zones: upTo(4) };
    const machines = placeOnMachines(roles, hardware);
    expect(new Set(machines.flatMap(({ nodes }) => nodes)).size).toBe(nodeCount(roles));
    for (const { nodes } of machines) {
      expect(nodes.length).toBeLessThanOrEqual(hardware.cores);
      const members = nodes.map((each) => each.replace(/^(.)2/, '$1').replace(/\/.*/, ''));
      const groups = members.map((each) => each.replace(/:.*/, ''));
      expect(new Set(members).size).toBe(new Set(groups).size);
    }
    expect(findMisplaced(machines, roles, hardware)).toBeNull();
  }
});

test('shared hosts keep members apart, and report their busiest, for random plans (seed 0)', () => {
  const prng = Prng.fromSeed(0);
  const upTo = (most: number): number => 1 + prng.below(most);
  for (let run = 0; run < 300; run++) {
    const roles = ['a', 'b', 'c'].flatMap((origin) => {
      const base = role(origin, upTo(5), { groups: upTo(3) });
      return [base, { ...base, name: `${origin}2`, instances: upTo(3) }].slice(0, upTo(2));
    });
    const costs = new Map(roles.map(({ name }) => [name, upTo(20)]));
    const costOf = (name: string): number => costs.get(name) ?? 0;
    const hardware = { cores: upTo(3), spares, zones: upTo(4) };
    const count = fewestMachines(roles, spares) + prng.below(4);
    const { placement, cost } = shareHosts(roles, hardware, count, (node) => costOf(node.role));
    expect(placement.length).toBeLessThanOrEqual(count);
    expect(findMisplaced(placement, roles, hardware)).toBeNull();
    const loads = hostsOf(placement).map((nodes) =>
      sum(nodes.map((node) => costOf(node.replace(/\W.*/, '')))),
    );
    expect(cost).toBe(Math.max(...loads));
  }
});

test('three groups on three hosts have equal loads, and their first proposers apart', () => {
  const { placement, cost } = shareHosts(paxos(3, 3), { cores: 1, spares }, 3, () => 1);
  expect(cost).toBe(9);
  expect(machinesOfMember(placement, 'proposer', 0)).toEqual([0, 1, 2]);
});

test('a standby joins a light host, and leaves the busy ones alone', () => {
  const costOf: NodeCost = ({ role, member }) => {
    if (role === 'proposer') return member === 0 ? 10 : 1;
    return role === 'store' ? 10 : 2;
  };
  const { cost } = shareHosts(paxos(1, 2), { cores: 1, spares }, 7, costOf);
  expect(cost).toBe(10);
});

test('the busy parts of a cut role get hosts of their own, and its standbys share', () => {
  const roles = [role('leader', 2), role('proxy', 2, { origin: 'leader' }), role('acceptor', 2)];
  const costOf: NodeCost = ({ role, member }) => {
    if (role === 'acceptor') return 5;
    return member === 0 ? 10 : 1;
  };
  const hardware = { cores: 1, spares };
  const { cost, placement } = shareHosts(roles, hardware, 4, costOf);
  expect(cost).toBe(10);
  expect(findMisplaced(placement, roles, hardware)).toBeNull();
});

test('the first batcher shares a host with the first proposer', () => {
  const costs = new Map([
    ['store', 8],
    ['proposer', 4],
    ['batcher', 2],
  ]);
  const costOf: NodeCost = (node) => costs.get(node.role) ?? 1;
  const { placement } = shareHosts(paxos(1, 2), { cores: 1, spares }, 3, costOf);
  expect(machinesOfMember(placement, 'batcher', 0)).toEqual(
    machinesOfMember(placement, 'proposer', 0),
  );
});

test('an edited placement is refused with its fault', () => {
  const roles = paxos(1, 2);
  const [first = [], second = [], third = []] = placeOnMachines(roles, { cores: 4, spares }).map(
    ({ nodes }) => nodes,
  );
  const placed = (...machines: (readonly string[])[]) =>
    machines.map((nodes, machine) => ({ machine, zone: 0, nodes }));
  const problemOf = (cores: number, ...machines: (readonly string[])[]) =>
    findMisplaced(placed(...machines), roles, { cores, spares });
  expect(
    findMisplaced(placed(first, second, third), roles, { cores: 4, spares, zones: 3 }),
  ).toContain('would fail together in zone 0');
  expect(problemOf(8, [...first, ...second], third)).toBe(
    'store:0 and store:1 would fail together on machine 0',
  );
  expect(problemOf(1, first, second, third)).toBeNull();
  const withHosts = (cores: number, hosts: readonly (readonly string[])[]) =>
    findMisplaced([{ machine: 0, zone: 0, nodes: first, hosts }], roles, { cores, spares });
  const apart = first.map((node) => [node]);
  expect(withHosts(3, apart)).toBe('machine 0 has more hosts than its 3 cores');
  expect(withHosts(4, apart.slice(1))).toContain('do not hold exactly');
  expect(withHosts(4, [first, []])).toContain('a host without a node');
  expect(problemOf(4, first, second)).toBe('store:2 is on no machine');
  expect(problemOf(4, first, second, third, third)).toContain('twice');
});
