/** Asks all processes of a deployment how they are. */

import { groupBy, sum } from '../../base/collections.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { noLog } from '../../language/ir/design.ts';
import { type Group, groupName, type Listing, type Move } from '../client/catalog.ts';
import { printAddress } from '../wire/stream.ts';
import { type Admin, isSettled, pendingBuckets } from './admin.ts';
import type { GroupOperator, Inspection } from './group-operator.ts';

export interface GroupStatus extends Pick<Group, 'id' | 'isDirectory' | 'state'> {
  readonly name: string;
  readonly log: string;
  readonly tolerates: number;
  /** The zones that its members must be spread over, or null if its plan has no placement. */
  readonly zones: number | null;
  readonly version: string;
  readonly processes: number;
  readonly buckets: readonly number[];
  readonly measured: {
    readonly leader: string | null;
    /** False if its log has ordered nothing in time. */
    readonly hasQuorum: boolean;
    /** The nodes that do not respond, and the replicas that are fenced. */
    readonly down: readonly string[];
    /** The commands by which the slowest running replica is behind the fastest. */
    readonly lag: number;
    readonly commandsPerSecond: number;
    /** At the last checkpoint, with those of the sessions. Null without a log, which has no checkpoints. */
    readonly facts: number | null;
  };
}

export interface HotKey {
  readonly key: string;
  readonly bucket: number;
  /** The fraction of all commands. */
  readonly share: number;
}

export interface Status {
  readonly schema: 'compart/status@1';
  readonly verdict: 'healthy' | 'changing' | 'degraded' | 'unavailable';
  readonly program: string;
  readonly revision: number;
  readonly groups: readonly GroupStatus[];
  /** The epoch of each bucket's last move. */
  readonly epochs: readonly number[];
  readonly move: Move | null;
  readonly pendingBuckets: number;
  readonly problem: string | null;
  readonly measured: {
    readonly commandsPerSecond: number;
    /** The number of sampled commands, from which the next two are estimated. */
    readonly samples: number;
    /** Commands per second, by bucket. */
    readonly bucketLoads: readonly number[];
    readonly hotKeys: readonly HotKey[];
  };
}

/** A key is hot if it has this fraction of the commands, and this many samples. */
const hotShare = 0.1;
const hotSamplesMin = 8;
/** Samples count for this long, at the present rate. */
const sampleSeconds = 30;
const healthMs = 3000;

/** Measures the load over `windowMs`. */
export async function readStatus(admin: Admin, windowMs: number): Promise<Status> {
  const listing = await admin.read();
  const { catalog, revision, epochs, move } = listing;
  const measured = await Promise.all(
    catalog.groups.map((group) => measureGroup(admin, listing, group, windowMs)),
  );
  // A group that has handed over its buckets and stopped meanwhile has not failed.
  const remaining = (await admin.read()).catalog.groups.map(({ id }) => id);
  const groups = measured.map(({ status }) => status).filter(({ id }) => remaining.includes(id));
  const samples = measured.flatMap((each) => each.samples);
  const commandsPerSecond = sum(
    groups.filter((each) => !each.isDirectory).map((each) => each.measured.commandsPerSecond),
  );
  const rateOf = (some: Readonly<typeof samples> = []): number => sum(some.map(({ rate }) => rate));
  const byBucket = groupBy(samples, ({ bucket }) => bucket);
  const hotKeys = [...groupBy(samples, ({ key }) => key)]
    .filter(([, some]) => some.length >= hotSamplesMin)
    .map(([key, some]) => ({
      key,
      bucket: some[0]?.bucket ?? 0,
      share: rateOf(some) / commandsPerSecond,
    }))
    .filter(({ share }) => share >= hotShare)
    .sort((a, b) => b.share - a.share);
  const bucketLoads = Array.from({ length: bucketCount }, (_, bucket) =>
    rateOf(byBucket.get(bucket)),
  );
  return {
    schema: 'compart/status@1',
    verdict: verdictOf(listing, groups),
    program: (await admin.activeRelease(listing)).source.name,
    revision,
    groups,
    epochs,
    move,
    pendingBuckets: pendingBuckets(listing),
    problem: catalog.problem?.text ?? null,
    measured: { commandsPerSecond, samples: samples.length, bucketLoads, hotKeys },
  };
}

function verdictOf(listing: Listing, groups: readonly GroupStatus[]): Status['verdict'] {
  const serving = groups.filter(({ id }) => listing.owners.includes(id));
  if (serving.some(({ measured }) => !measured.hasQuorum)) return 'unavailable';
  const needed = [...serving, ...groups.filter(({ id }) => id === listing.move?.target)];
  const isHurt = ({ measured }: GroupStatus) => measured.down.length > 0 || !measured.hasQuorum;
  if (listing.catalog.problem || needed.some(isHurt)) return 'degraded';
  const isRestoring = groups.some(({ state }) => state === 'restoring');
  return isSettled(listing) && !isRestoring ? 'healthy' : 'changing';
}

async function measureGroup(admin: Admin, { owners }: Listing, group: Group, windowMs: number) {
  const { id, isDirectory, state, address } = group;
  const { log, tolerates, version, processes, roles, spread } = await admin.releaseOf(group);
  const measure = async ({ lo }: { lo: number }) =>
    measureRole(admin, await admin.operatorOf(group, lo), windowMs);
  const [silent, ...parts] = await Promise.all([
    silentNodes(group),
    ...(address ? roles.map(measure) : []),
  ]);
  const status: GroupStatus = {
    ...{ name: groupName(id), id, isDirectory, state, log, tolerates, version, processes },
    zones: spread?.zones ?? null,
    buckets: [...owners.keys()].filter((bucket) => owners[bucket] === id && !isDirectory),
    measured: {
      leader: parts[0]?.leader ?? null,
      hasQuorum: parts.length > 0 && parts.every(({ hasQuorum }) => hasQuorum),
      down: [...silent, ...parts.flatMap(({ fenced }) => fenced)],
      lag: Math.max(0, ...parts.map(({ lag }) => lag)),
      commandsPerSecond: sum(parts.map(({ rate }) => rate)),
      facts: log === noLog ? null : sum(parts.map(({ facts }) => facts)),
    },
  };
  return {
    status,
    samples: parts.flatMap(({ samples }) => samples).filter(({ bucket }) => owners[bucket] === id),
  };
}

async function measureRole(admin: Admin, operator: GroupOperator, windowMs: number) {
  const [leader, hasQuorum] = await Promise.all([operator.leader(), operator.hasQuorum(healthMs)]);
  const startedAt = admin.now();
  const [before] = await Promise.all([operator.inspect(), admin.pause(windowMs)]);
  const seconds = (admin.now() - startedAt) / 1000;
  const after = await operator.inspect();
  const positions = (all: readonly (Inspection | null)[]) =>
    all.flatMap((each) => each?.position ?? []);
  const [first, last] = [Math.max(...positions(before)), Math.max(0, ...positions(after))];
  const rate = Number.isFinite(first) ? Math.round(Math.max(0, last - first) / seconds) : 0;
  const fastest = after.find((each) => each?.position === last);
  const recent =
    fastest?.samples.filter(([position]) => position > last - rate * sampleSeconds) ?? [];
  return {
    leader,
    hasQuorum,
    rate,
    lag: last - Math.min(last, ...positions(after)),
    facts: fastest?.facts ?? 0,
    fenced: after.flatMap((each, member) =>
      each?.fenced ? [`${operator.role.name}:${member}`] : [],
    ),
    samples: recent.map(([, bucket, key]) => ({ bucket, key, rate: rate / recent.length })),
  };
}

async function silentNodes({ id, address }: Group): Promise<readonly string[]> {
  const silent = Object.entries(address?.peers ?? {}).map(async ([name, peer]) => {
    if (peer === null) return [name];
    if (peer.metrics === null) return [];
    const url = `http://${printAddress(peer.metrics)}/healthz?node=${groupName(id)}/${name}`;
    const response = await fetch(url, {
      method: 'HEAD',
      signal: AbortSignal.timeout(healthMs),
    }).catch(() => null);
    return response?.ok ? [] : [name];
  });
  return (await Promise.all(silent)).flat();
}
