/** Access to a managed deployment with the operator's credentials. */

import { gzipSync } from 'node:zlib';
import { defined } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Fact } from '../../engine/exec/value.ts';
import { bucketCount, OPERATOR } from '../../language/ir/buckets.ts';
import {
  type Catalog,
  type Contact,
  type FileName,
  type Group,
  groupName,
  type Listing,
} from '../client/catalog.ts';
import { addressKey, type Directory } from '../client/directory.ts';
import { ClientError } from '../client/errors.ts';
import { GroupClient, pause } from '../client/group-link.ts';
import { GroupOperator } from './group-operator.ts';
import { interfaceOf, type Release, roleAt } from './release.ts';

/** In characters of base64. */
const pieceLength = 1 << 17;

/** Its promises reject with `ClientError`. */
export class Admin {
  readonly directory: Directory;
  /** Returns the milliseconds since 1970. */
  readonly wallMs: () => number;
  /** The `extern` functions that keys call. */
  readonly functions: ExternalFunctions;
  readonly #clients = new Map<number, GroupClient>();
  #isClosed = false;

  constructor(directory: Directory, wallMs: () => number, functions: ExternalFunctions = {}) {
    this.directory = directory;
    this.wallMs = wallMs;
    this.functions = functions;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Reads the directory, and disconnects from the groups that are gone. */
  async read(): Promise<Listing> {
    const listing = await this.directory.read();
    for (const [id, client] of this.#clients) {
      if (listing.catalog.groups.some((each) => each.id === id)) continue;
      client.close();
      this.#clients.delete(id);
    }
    return listing;
  }

  /** Sends a change to the directory. False means that the change may or may not have been made. */
  async change(
    channel: 'begin' | 'commit' | 'finish' | 'update',
    ...columns: Fact
  ): Promise<boolean> {
    const [isDone] = await this.directory.ask(OPERATOR, channel, columns);
    return isDone === true;
  }

  /**
   * Changes the catalog atomically. `edit` runs again after a conflict, perhaps on its own result, so
   * it must be idempotent. `owners` replace those of the first buckets, without a move.
   */
  async edit(
    edit: (listing: Listing) => Catalog | Promise<Catalog>,
    owners: readonly number[] = [],
  ): Promise<Listing> {
    for (;;) {
      const listing = await this.read();
      const text = JSON.stringify(await edit(listing));
      if (canonicalJson(JSON.parse(text)) === canonicalJson(listing.catalog)) return listing;
      if (await this.change('update', listing.revision, text, owners)) return this.read();
    }
  }

  async write({ text, name }: PackedFile, isPublic = false): Promise<FileName> {
    for (let piece = 0; piece < name.pieces; piece++) {
      const part = text.slice(piece * pieceLength, (piece + 1) * pieceLength);
      await this.directory.ask(OPERATOR, 'write', [name.sha256, piece, part, isPublic]);
    }
    return name;
  }

  async writeRelease(release: Release): Promise<Pick<Group, 'release' | 'interface'>> {
    const files = packedRelease(release);
    return {
      release: await this.write(files.release),
      interface: await this.write(files.interface, true),
    };
  }

  releaseOf(group: Group): Promise<Release> {
    return this.directory.file(group.release, OPERATOR);
  }

  /** Returns the release that the deployment runs, or is changing to. */
  activeRelease({ catalog }: Listing): Promise<Release> {
    return this.releaseOf(defined(activeGroups(catalog)[0], 'a deployment has an active group'));
  }

  /** Returns the operator of the role that has the bucket, by default of the first role. */
  async operatorOf(
    group: Group,
    bucket: number = group.isDirectory ? bucketCount : 0,
  ): Promise<GroupOperator> {
    return this.operatorAt(await this.#contactOf(group), bucket);
  }

  /** Returns the operators of all members that close while the group moves. Most groups have none. */
  async closingIn(group: Group): Promise<readonly GroupOperator[]> {
    const contact = await this.#contactOf(group);
    const { roles, gates = [] } = contact.interface;
    const closing = [...roles, ...gates].filter(({ channels }) => channels.turn !== undefined);
    return closing.map((role) => new GroupOperator(this.#clientAt(contact), role));
  }

  operatorAt(contact: Contact, bucket: number): GroupOperator {
    return new GroupOperator(this.#clientAt(contact), roleAt(contact.interface, bucket));
  }

  async #contactOf(group: Group): Promise<Contact> {
    const [contact] = await this.directory.contactsOf([group]);
    if (contact !== undefined) return contact;
    throw new ClientError('unavailable', `${groupName(group.id)} has not been started`);
  }

  #clientAt(contact: Contact): GroupClient {
    if (this.#isClosed) throw new ClientError('closed', 'the client is closed');
    let client = this.#clients.get(contact.id);
    if (client === undefined || addressKey(client.link.contact) !== addressKey(contact)) {
      client?.close();
      client = new GroupClient(this.directory.network, contact, OPERATOR);
      this.#clients.set(contact.id, client);
    }
    return client;
  }

  /** Milliseconds on a monotonic clock. */
  now(): number {
    return this.directory.network.clock.now();
  }

  pause(ms: number): Promise<void> {
    return pause(this.directory.network.clock, ms);
  }

  close(): void {
    this.#isClosed = true;
    this.directory.close();
    for (const client of this.#clients.values()) client.close();
  }
}

/** A JSON value as the directory stores it. */
interface PackedFile {
  readonly text: string;
  readonly name: FileName;
}

export function packed(content: unknown): PackedFile {
  const text = gzipSync(JSON.stringify(content)).toString('base64');
  return { text, name: { sha256: sha256(text), pieces: Math.ceil(text.length / pieceLength) } };
}

const packedRelease = memoized((release: Release) => ({
  release: packed(release),
  interface: packed(interfaceOf(release)),
}));

/** Returns the names that `writeRelease` would. */
export function filesOf(release: Release): Pick<Group, 'release' | 'interface'> {
  const files = packedRelease(release);
  return { release: files.release.name, interface: files.interface.name };
}

export function groupIn({ groups }: Catalog, id: number): Group {
  return defined(
    groups.find((each) => each.id === id),
    'the catalog has every group with buckets',
  );
}

/** Leaves out the directory. */
export function activeGroups({ groups }: Catalog): readonly Group[] {
  return groups.filter(({ state, isDirectory }) => state === 'active' && !isDirectory);
}

/** Returns the groups that serve data, or may be about to. */
export function servingGroups({ catalog, owners, move }: Listing): readonly Group[] {
  return catalog.groups.filter(
    ({ id, isDirectory }) => !isDirectory && (owners.includes(id) || id === move?.target),
  );
}

/** Returns the number of buckets that are not where they should be. */
export function pendingBuckets({ catalog, owners }: Listing): number {
  return owners.filter((id, bucket) => id !== catalog.wanted[bucket]).length;
}

/** Checks whether the controller has given up its change. Nothing then moves until the next one. */
export function isStopped({ catalog, move }: Listing): boolean {
  return catalog.problem?.isPermanent === true && move === null;
}

export function isSettled(listing: Listing): boolean {
  const isRetiring = listing.catalog.groups.some(({ state }) => state === 'retiring');
  return pendingBuckets(listing) === 0 && listing.move === null && !isRetiring;
}
