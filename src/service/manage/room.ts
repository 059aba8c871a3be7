/** Estimates whether some hosts can take a group, and whether some groups can hold a state. */

import { groupBy, sum } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import type { GroupHosts, GroupRoom, Room } from '../client/catalog.ts';
import type { Row } from './group-operator.ts';
import { Refusal, type Release } from './release.ts';

/** What some facts of one bucket need, in bytes. The sessions have no bucket. */
export interface Footprint extends Room {
  readonly bucket: number | null;
}

/** The heap that a replica needs for a small fact, with its checkpoint and its indexes. */
const bytesPerFact = 600;
/** An arriving value is in the state, in the log and in a message. A disk has two snapshots and a log. */
const copies = 3;
/** The young generation and the generated code take this much of the heap limit. */
const reservedHeap = 128 * 2 ** 20;

const remedies: Readonly<Record<keyof Room, string>> = {
  memory: 'a larger heap (NODE_OPTIONS=--max-old-space-size=MIB)',
  disk: 'larger disks',
};

/** A host takes a new group while it uses less than a third of its heap limit. A move may double its data. */
export function hasRoom(residentBytes: number, { memory }: Room): boolean {
  return residentBytes < memory / 3;
}

/** Throws `Refusal` if a new group needs hosts that the platform cannot create. */
export function requireHosts(
  { hostsMax, sharesHosts }: Pick<GroupRoom, 'hostsMax' | 'sharesHosts'>,
  { colocation }: GroupHosts,
): void {
  if (hostsMax === undefined) return;
  const needed = new Set(colocation).size;
  if (needed > hostsMax) {
    throw new Refusal(
      `a new group needs ${needed} hosts. This deployment has ${hostsMax} running, and Docker Compose cannot create more. Start any that are down, choose a plan with --machines ${hostsMax}, or add hosts (docs/guides/deploy.md#docker-compose)`,
    );
  }
  if (sharesHosts === false) {
    throw new Refusal(
      `a new group needs new hosts, because one already uses a third of its heap, and Docker Compose cannot create any. Start the containers with a larger heap (COMPART_NODE_OPTIONS=--max-old-space-size=MIB)`,
    );
  }
}

export function footprintsOf(
  rows: readonly Row[],
  bucketOf: (row: Row) => number | null,
): readonly Footprint[] {
  return Array.from(groupBy(rows, bucketOf), ([bucket, some]) => {
    let [memory, disk] = [0, 0];
    for (const [, fact] of some) {
      const text = JSON.stringify(fact);
      // One character beyond Latin-1 makes V8 use two bytes for every character of a string.
      const width = /[\u0100-\uffff]/.test(text) ? 2 : 1;
      memory += bytesPerFact + copies * width * text.length;
      disk += copies * Buffer.byteLength(text);
    }
    return { bucket, memory, disk };
  });
}

/** Throws `Refusal` unless each new group has room for its part of one role. `owners` is by bucket. */
export function requireRoom(
  footprints: readonly Footprint[],
  owners: readonly number[],
  room: GroupRoom,
  { sharesHosts, service }: Pick<Release, 'sharesHosts' | 'service'>,
): void {
  // Each replica of a class has a thread, and with it a heap of its own.
  const isClass = service.requests.some(({ method }) => method !== undefined);
  const sharesHeap = room.sharesHosts === true && sharesHosts && !isClass;
  const groups = [...new Set(owners)];
  const byGroup = groupBy(footprints, ({ bucket }) => (bucket === null ? null : owners[bucket]));
  const free: Room = { ...room, memory: Math.max(0, room.memory - reservedHeap) };
  const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
  for (const resource of ['memory', 'disk'] as const) {
    const needOf = (group: number | null): number =>
      sum((byGroup.get(group) ?? []).map((each) => each[resource]));
    // Every snapshot repeats the sessions of clients, so a share of those rows is enough.
    const alone = Math.max(...groups.map(needOf)) + needOf(null) / groups.length;
    const needed = sharesHeap ? sum([...groups, null].map(needOf)) : alone;
    if (needed <= free[resource]) continue;
    const more = sharesHeap
      ? 'a plan with several groups, whose nodes share no host'
      : 'more groups';
    throw new Refusal(
      `${counted(groups.length, 'group')} cannot hold the data. A ${sharesHeap ? 'host' : 'replica'} would need about ${mebibytes(needed)} of ${resource} for it, and has ${mebibytes(free[resource])}. Use ${more}, or ${remedies[resource]}`,
    );
  }
}
