/** The client of `std/directory.ir`. It follows the directory from group to group. */

import { gunzipSync } from 'node:zlib';
import { canonicalJson } from '../../base/digest.ts';
import type { Fact } from '../../engine/exec/value.ts';
import { READER } from '../../language/ir/buckets.ts';
import { backoffMs } from './backoff.ts';
import type { Contact, FileName, Group, GroupInterface, Listing, Move } from './catalog.ts';
import { ClientError } from './errors.ts';
import { GroupClient, type Network, pause } from './group-link.ts';

/** The time for one group to answer, and for all attempts together. */
const attemptMs = 2000;
const patienceMs = 10_000;
/** The pause between two attempts. */
const pauseMs = 50;
const pauseMaxMs = 250;

type Found = readonly [
  revision: number,
  catalog: string,
  owners: readonly (readonly [bucket: number, group: number, epoch: number])[],
  moves: readonly (readonly [number, number, number, number, number])[],
];

/** Its promises reject with `ClientError`. */
export class Directory {
  readonly network: Network;
  /** The latest that was read. */
  listing: Listing | null = null;
  readonly #readContacts: () => readonly Contact[];
  #contacts: readonly Contact[];
  readonly #clients = new Map<string, GroupClient>();
  readonly #files = new Map<string, unknown>();
  #isClosed = false;

  /** `readContacts` reads the peers file. It is called again whenever no group answers. */
  constructor(network: Network, readContacts: () => readonly Contact[]) {
    this.network = network;
    this.#readContacts = readContacts;
    this.#contacts = readContacts();
  }

  /** Reads the directory through its log. Resolves with only the revision if it has no catalog yet. */
  async lookup(): Promise<Listing | number> {
    const found = await this.ask(READER, 'lookup', [this.listing?.revision ?? -1]);
    const [revision, text, owners, moves] = found as Found;
    if (this.listing !== null && revision <= this.listing.revision) return this.listing;
    if (text === '') return revision;
    const [move = null] = moves.map(
      ([epoch, lo, hi, source, target]): Move => ({ epoch, lo, hi, source, target }),
    );
    const listing: Listing = {
      revision,
      catalog: JSON.parse(text),
      owners: owners.map(([, group]) => group),
      epochs: owners.map(([, , epoch]) => epoch),
      move,
    };
    this.listing = listing;
    const listed = await this.contactsOf(listing.catalog.groups.filter((each) => each.isDirectory));
    // After a restart, the catalog has old addresses until the controller has replaced them.
    const isUp = ({ link }: GroupClient): boolean => link.problem() === null;
    const working = [...this.#clients.values()].filter(isUp).map(({ link }) => link.contact);
    this.#use([...listed, ...working]);
    return listing;
  }

  async read(): Promise<Listing> {
    const found = await this.lookup();
    if (typeof found !== 'number') return found;
    throw new ClientError('unavailable', 'the deployment is still starting');
  }

  /** Leaves out the groups that have not been started. */
  async contactsOf(groups: readonly Group[]): Promise<readonly Contact[]> {
    const contacts: Contact[] = [];
    for (const { id, address, interface: name } of groups) {
      if (address === undefined) continue;
      contacts.push({ id, ...address, interface: await this.file<GroupInterface>(name) });
    }
    return contacts;
  }

  /** Reads a JSON file. A reader may read only the public ones. */
  async file<T>({ sha256, pieces }: FileName, role: string = READER): Promise<T> {
    if (!this.#files.has(sha256)) {
      let text = '';
      for (let piece = 0; piece < pieces; piece++) {
        const [content] = await this.ask(role, role === READER ? 'readPublic' : 'read', [
          sha256,
          piece,
        ]);
        text += content;
      }
      this.#files.set(sha256, JSON.parse(gunzipSync(Buffer.from(text, 'base64')).toString()));
    }
    return this.#files.get(sha256) as T;
  }

  /** Asks every group that may hold the directory. At most one of them executes a request at a time. */
  async ask(role: string, channel: string, columns: Fact): Promise<Fact> {
    const { clock } = this.network;
    const began = clock.now();
    let reasons = 'the client is closed';
    while (!this.#isClosed && clock.now() - began < patienceMs) {
      const clients = this.#contacts.map((contact) => this.#clientOf(contact, role));
      try {
        return await Promise.any(
          clients.map((each) => each.ask(channel, columns, { timeoutMs: attemptMs })),
        );
      } catch (thrown) {
        reasons = (thrown as AggregateError).errors.map(({ message }) => message).join('; ');
      }
      await pause(clock, Math.min(backoffMs(pauseMs, clock.now() - began), pauseMaxMs));
      this.#use([...this.#contacts, ...this.#readContacts()]);
    }
    throw new ClientError('unavailable', `cannot reach the directory: ${reasons}`);
  }

  /** Returns why no group of the directory is connected, or null if one is. */
  problem(): string | null {
    const problems = Array.from(this.#clients.values(), ({ link }) => link.problem());
    return problems.includes(null) ? null : (problems[0] ?? null);
  }

  close(): void {
    this.#isClosed = true;
    this.#use([]);
  }

  #clientOf(contact: Contact, role: string): GroupClient {
    const key = `${role} ${addressKey(contact)}`;
    const client = this.#clients.get(key) ?? new GroupClient(this.network, contact, role);
    this.#clients.set(key, client);
    return client;
  }

  #use(contacts: readonly Contact[]): void {
    const distinct = new Map(contacts.map((each) => [addressKey(each), each]));
    this.#contacts = [...distinct.values()];
    for (const [key, client] of this.#clients) {
      if (distinct.has(addressKey(client.link.contact))) continue;
      client.close();
      this.#clients.delete(key);
    }
  }
}

/** Is the same for two contacts if a connection to one serves the other. */
export function addressKey({ plan, peers }: Contact): string {
  return canonicalJson([plan, peers]);
}
