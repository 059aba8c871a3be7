/** What runs the processes of a managed deployment: the supervisors of `run`, or containers. */

import { randomInt } from 'node:crypto';
import { getHeapStatistics } from 'node:v8';
import { gunzipSync, gzipSync } from 'node:zlib';
import { bucketCount } from '../../language/ir/buckets.ts';
import {
  type Contact,
  DIRECTORY_SCHEMA,
  type GroupAddress,
  type GroupHosts,
  type GroupRoom,
} from '../client/catalog.ts';
import { hostsOfDirectory, interfaceOf, Refusal, type Release, type Target } from './release.ts';

/** The group that holds the directory at the first start. */
export const FIRST_GROUP = 1;
const FIRST_DATA_GROUP = FIRST_GROUP + 1;

/** What a platform stores about a group, so that it can start without the directory. */
export interface GroupRecord {
  /** See `programOf`. */
  readonly identity: number;
  readonly release: Release;
  readonly hosts: GroupHosts;
  /** In containers, the nodes of each host have consecutive ports from this one on. */
  readonly firstPort?: number;
}

/** A file that clients or nodes read. */
type SharedFile = 'peers.json' | 'revoked';

export function isDirectory({ roles }: Release): boolean {
  return roles[0]?.lo === bucketCount;
}

export function encodeRecord(record: GroupRecord): Buffer {
  return gzipSync(JSON.stringify(record));
}

/** Throws `Refusal` for a record of the previous format, whose groups ran another text than their plan. */
export function decodeRecord(bytes: Buffer): GroupRecord {
  const record: GroupRecord = JSON.parse(gunzipSync(bytes).toString());
  if ('hosts' in record) return record;
  throw new Refusal(
    'an earlier version of compart has made this deployment. Start it with that version and run `optimize backup`. Then start a new deployment with this version, and run `optimize restore`',
  );
}

/** All operations are idempotent. */
export abstract class Platform {
  /** The groups of the directory, as last published. */
  directories: readonly Contact[] = [];
  #records = new Map<number, GroupRecord>();
  #isLoaded = false;
  readonly #published = new Map<SharedFile, string>();

  protected get records(): ReadonlyMap<number, GroupRecord> {
    return this.#records;
  }

  protected get published(): ReadonlyMap<SharedFile, string> {
    return this.#published;
  }

  /** Reads the records, unless it has done so before. It writes nothing, and rejects as `decodeRecord` throws. */
  async load(): Promise<void> {
    if (!this.#isLoaded) this.#records = new Map(await this.readRecords());
    this.#isLoaded = true;
  }

  /** Starts the groups of the directory that exist, or else the first one of this plan. */
  async open(first: Target): Promise<void> {
    await this.load();
    const all = Array.from(this.#records, ([id, { release, hosts }]) => ({ id, release, hosts }));
    const known = all.filter(({ release }) => isDirectory(release));
    for (const { id, release } of all) this.expect(id, release);
    if (all.length === 0) {
      this.expect(FIRST_DATA_GROUP, first.release);
      const hosts = hostsOfDirectory(first.placement, FIRST_DATA_GROUP);
      known.push({ id: FIRST_GROUP, release: first.directory, hosts });
    }
    if (known.length === 0)
      throw new Error('the directory is lost. Restore a backup into a new deployment');
    const started = known.map(async ({ id, release, hosts }) => ({
      id,
      ...(await this.start(id, release, hosts)),
      interface: interfaceOf(release),
    }));
    await this.publishDirectories(await Promise.all(started));
  }

  /** Resolves once the addresses are known. The processes need not be ready. */
  async start(id: number, release: Release, hosts: GroupHosts): Promise<GroupAddress> {
    const record =
      this.#records.get(id) ??
      (await this.createRecord(id, { identity: randomInt(2 ** 47), release, hosts }));
    this.#records.set(id, record);
    return this.run(id, record);
  }

  /** Stops the selected groups, and deletes their data. */
  async remove(isGone: (id: number) => boolean): Promise<void> {
    const removed = [...this.#records.keys()].filter(isGone).map(async (id) => {
      await this.destroy(id);
      this.#records.delete(id);
    });
    await Promise.all(removed);
  }

  publishDirectories(groups: readonly Contact[]): Promise<void> {
    this.directories = groups;
    return this.#publish('peers.json', JSON.stringify({ schema: DIRECTORY_SCHEMA, groups }));
  }

  publishRevoked(serials: readonly string[]): Promise<void> {
    return this.#publish('revoked', serials.join('\n'));
  }

  /** The nodes get the same heap as this process. */
  room(): GroupRoom {
    return { memory: getHeapStatistics().heap_size_limit, disk: this.diskBytes() };
  }

  /** Announces a group that will start once the directory is up. */
  protected expect(_id: number, _release: Release): void {}

  /** Returns the size of the disk or volume of a node. */
  protected abstract diskBytes(): number;
  protected abstract readRecords(): Promise<readonly (readonly [number, GroupRecord])[]>;
  /** Resolves with the record that counts, which another controller may have created first. */
  protected abstract createRecord(id: number, record: GroupRecord): Promise<GroupRecord>;
  /** Is called at every step of the controller. */
  protected abstract run(id: number, record: GroupRecord): Promise<GroupAddress>;
  /** Deletes the record last, so that an interrupted removal is repeated. */
  protected abstract destroy(id: number): Promise<void>;
  protected abstract writeShared(name: SharedFile, text: string): Promise<void>;

  async #publish(name: SharedFile, text: string): Promise<void> {
    if (this.#published.get(name) !== text) await this.writeShared(name, text);
    this.#published.set(name, text);
  }
}
