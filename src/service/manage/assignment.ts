/** Decides which groups a deployment should have, and which buckets each should serve. */

import { at, defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { bucketCount, groupOfBucket } from '../../language/ir/buckets.ts';
import type { Catalog, Group } from '../client/catalog.ts';
import { hostsOfDirectory, hostsOfGroup, type Placement } from './release.ts';

type Files = Pick<Group, 'release' | 'interface'>;

export interface Staffing {
  /** The number of groups that serve data. */
  readonly groups: number;
  readonly data: Files;
  readonly directory: Files;
  readonly placement: Placement;
  /** The groups that may stay. */
  readonly kept: readonly number[];
}

/** Retires the groups that do not stay or are on other hosts than the plan's, and adds the missing ones. */
export function withTarget(catalog: Catalog, staffing: Staffing): Catalog {
  const { placement } = staffing;
  const kept = catalog.groups
    .filter(({ id }) => staffing.kept.includes(id))
    .map((each): Group => ({ ...each, state: 'active' }));
  const keptDirectory = kept.find((group) => group.isDirectory && suitsDirectory(group, placement));
  const keptData = kept.filter(({ isDirectory }) => !isDirectory);

  // A new directory takes the first free number, and new data groups take the next ones.
  let nextGroup = catalog.nextGroup + (keptDirectory === undefined ? 1 : 0);
  const data = matchPlaces(keptData, placement, staffing.groups).map(
    ({ hosts, group }): Group =>
      group ?? { id: nextGroup++, isDirectory: false, state: 'active', ...staffing.data, hosts },
  );
  const directory: Group = keptDirectory ?? {
    id: catalog.nextGroup,
    isDirectory: true,
    state: 'active',
    ...staffing.directory,
    hosts: hostsOfDirectory(placement, at(data, 0).id),
  };

  const active = [directory, ...data];
  const retiring = catalog.groups
    .filter(({ id }) => active.every((each) => each.id !== id))
    .map((each): Group => ({ ...each, state: 'retiring' }));
  const groups = [...retiring, ...active].sort((a, b) => a.id - b.id);
  const ids = data.map(({ id }) => id);
  const wanted = [...spread(catalog.wanted.slice(0, bucketCount), ids), directory.id];
  return { ...catalog, groups, nextGroup, wanted, problem: undefined };
}

/** Checks whether these data groups are on the hosts that the placement gives as many groups. */
export function arePlacedAs(groups: readonly Group[], placement: Placement): boolean {
  return matchPlaces(groups, placement, groups.length).every(({ group }) => group !== undefined);
}

/** Returns the hosts of `count` groups, each with one of `running` that is on them. None is used twice. */
function matchPlaces(running: readonly Group[], placement: Placement, count: number) {
  const unmatched = new Set(running);
  return Array.from({ length: count }, (_, index) => {
    const hosts = hostsOfGroup(placement, index);
    const group = [...unmatched].find((each) => canonicalJson(each.hosts) === canonicalJson(hosts));
    if (group !== undefined) unmatched.delete(group);
    return { hosts, group };
  });
}

/** The directory is nearly idle, so it may stay on any of the plan's hosts. */
function suitsDirectory({ hosts }: Group, placement: Placement): boolean {
  if (!placement.isShared) return hosts.pool !== 'shared';
  const planned = [...placement.groups.flat(), ...placement.directory];
  return hosts.pool === 'shared' && hosts.colocation.every((host) => planned.includes(host));
}

/** Gives the groups equal shares, and moves as few buckets as possible. The same groups keep theirs. */
export function spread(owners: readonly number[], groups: readonly number[]): readonly number[] {
  if (new Set(owners).size === groups.length && groups.every((id) => owners.includes(id)))
    return owners;
  const planned = owners.map((_, bucket) => groupOfBucket(bucket, groups.length));
  const room = new Map(
    groups.map((id, index) => [id, planned.filter((group) => group === index).length]),
  );
  const takes = (id: number): boolean => {
    const left = room.get(id) ?? 0;
    room.set(id, left - 1);
    return left > 0;
  };
  const stays = owners.map(takes);
  return owners.map((id, bucket) =>
    stays[bucket] ? id : defined(groups.find(takes), 'the shares add up'),
  );
}

/**
 * Moves buckets from the busiest group to the idlest, for as long as that narrows the gap. `loads` is
 * by bucket. A bucket that outweighs a group's fair share ends up with no other busy one.
 */
export function balanced(owners: readonly number[], loads: readonly number[]): readonly number[] {
  const result = [...owners];
  for (;;) {
    const totals = [...groupLoads(result, loads)].sort(([, a], [, b]) => b - a);
    const [[busiest, most], [idlest, least]] = [at(totals, 0), at(totals, totals.length - 1)];
    const gapAfter = (bucket: number): number => Math.abs(most - least - 2 * at(loads, bucket));
    const candidates = [...result.keys()].filter((bucket) => result[bucket] === busiest);
    const best = at(
      candidates.sort((a, b) => gapAfter(a) - gapAfter(b)),
      0,
    );
    // A small gap may be an error of sampling.
    if (most < 1.05 * least || gapAfter(best) >= 0.9999 * (most - least)) return result;
    result[best] = idlest;
  }
}

export function groupLoads(
  owners: readonly number[],
  loads: readonly number[],
): ReadonlyMap<number, number> {
  const totalOf = (id: number): number => sum(loads.filter((_, bucket) => owners[bucket] === id));
  return new Map(Array.from(new Set(owners), (id) => [id, totalOf(id)]));
}
