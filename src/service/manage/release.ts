/** A release: the compiled program of one group, with all that a controller must know about it. */

import { at, defined } from '../../base/assert.ts';
import type { ClausePlaces } from '../../engine/exec/fault.ts';
import type { MovableRole, MovedTable } from '../../language/ir/buckets.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import type { GroupHosts, GroupInterface } from '../client/catalog.ts';
import type { Field } from '../client/service.ts';
import type { Spread } from '../emit/deployment.ts';

export interface Release extends GroupInterface {
  /** The plan's `ir`, as it is. */
  readonly text: string;
  /** The settings that make it one group under a controller. */
  readonly parameters: Readonly<Record<string, number>>;
  /** The hash of what one group runs. Plans that differ only in their number of groups share it. */
  readonly code: string;
  /** The name of the parameter that tells groups apart. */
  readonly identityParameter: string;
  readonly places: ClausePlaces;
  readonly processes: number;
  /** True if the replicas of further groups would run on the same hosts. */
  readonly sharesHosts: boolean;
  /** The lossy channels between its written roles. A move drops what is in flight on them. */
  readonly lossyWithin: readonly string[];
  /** A text such as `batched paxos`, or `noLog`. */
  readonly log: string;
  readonly tolerates: number;
  /** Present if the plan has a placement. Only Kubernetes can follow it. */
  readonly spread?: Spread | undefined;
  /** The keys from which the buckets are computed, or null if there are none. */
  readonly keys: Keys | null;
  /** The hash of the program as it was written, without its logs. All its plans share it. */
  readonly version: string;
  /** What the optimizer needs to make another plan. */
  readonly source: Pick<PlanDocument['program'], 'name' | 'text' | 'parameters'>;
}

/** What a plan means to a managed deployment. */
export interface Target {
  readonly release: Release;
  readonly groups: number;
  /** The predicted throughput of the plan in commands per second, or 0 if there is no prediction. */
  readonly capacity: number;
  readonly directory: Release;
  readonly placement: Placement;
}

/** The hosts of the plan's groups. The directory runs on hosts of the first one. */
export interface Placement {
  readonly groups: readonly GroupHosts['colocation'][];
  readonly directory: GroupHosts['colocation'];
  /** False if each node has a host to itself. */
  readonly isShared: boolean;
}

/** Further groups than the plan has rotate over its hosts, because every log tends to elect one member. */
export function hostsOfGroup({ groups, isShared }: Placement, index: number): GroupHosts {
  const planned = at(groups, index % groups.length);
  if (!isShared) return { colocation: planned, pool: 'own' };
  const count = 1 + Math.max(...groups.flat());
  const shift = Math.floor(index / groups.length);
  return { colocation: planned.map((host) => (host + shift) % count), pool: 'shared' };
}

/** `firstGroup` is the number of the first group that serves data. */
export function hostsOfDirectory(placement: Placement, firstGroup: number): GroupHosts {
  return { colocation: placement.directory, pool: placement.isShared ? 'shared' : firstGroup };
}

/** Returns the number of the group whose hosts group `id` runs on, or null if all groups share them. */
export function ownerOfHosts(id: number, { pool }: GroupHosts): number | null {
  if (pool === 'shared') return null;
  return pool === 'own' ? id : pool;
}

export function withSpread(target: Target, spread: Spread | undefined): Target {
  return {
    ...target,
    release: { ...target.release, spread },
    directory: { ...target.directory, spread },
  };
}

export function withGroups(target: Target, groups: number): Target {
  return { ...target, groups, capacity: (target.capacity * groups) / target.groups };
}

export function processesOf({ release, groups, directory }: Target): number {
  return groups * release.processes + directory.processes;
}

/** The request cannot be carried out, however often it is tried. Its message says what to do. */
export class Refusal extends Error {
  override readonly name: string = 'Refusal';
}

export function interfaceOf({ service, roles, gates, facing }: GroupInterface): GroupInterface {
  return { service, roles, gates, facing };
}

export function roleAt({ roles }: GroupInterface, bucket: number): MovableRole {
  return defined(
    roles.find(({ lo, hi }) => lo <= bucket && bucket < hi),
    'each bucket has a role',
  );
}

/** Returns a text that tells the holders of buckets apart, and is the same with and without a log. */
export function placeOf({ name, member = 0, partition }: MovableRole): string {
  return `${name}:${member}/${partition?.index ?? 0}`;
}

export function outboxesOf({ tables }: MovableRole): readonly string[] {
  return tables.filter(({ kind }) => kind === 'outbox').map(({ name }) => name);
}

/** Returns the columns of a table, with the records and enums of the source. */
export function fieldsOf({ service }: GroupInterface, { row }: MovedTable): readonly Field[] {
  const channel = service.replies.find(({ name }) => name === row);
  return defined(channel, 'each table has a channel').columns.slice(1);
}
