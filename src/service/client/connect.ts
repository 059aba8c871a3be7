/** Creates clients that use the real network, clock and file system. */
import { randomInt, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Prng } from '../../base/prng.ts';
import { defer, systemClock } from '../wire/event-loop.ts';
import {
  type ClientRange,
  type Credentials,
  clientRanges,
  ownIdentities,
  readCredentials,
} from '../wire/identity.ts';
import type { LocalNetwork } from '../wire/local-network.ts';
import { type Peers, parsePeers } from '../wire/peers.ts';
import { dialer, wallClockMs } from '../wire/sockets.ts';
import { type Contact, DIRECTORY_SCHEMA, type DirectoryFile } from './catalog.ts';
import { Client, type ClientSettings } from './client.ts';
import { ClockIds } from './clock-ids.ts';
import { Directory } from './directory.ts';
import { ClientError } from './errors.ts';
import { type Operations, SERVICE_SCHEMA, type Service } from './service.ts';

export interface ConnectOptions extends ClientSettings {
  /** The path of the peers file, or its entries. */
  readonly peers: string | Peers;
  /**
   * The folder of one client identity, or its PEM texts. Null is for a deployment that runs with
   * `--insecure`.
   */
  readonly credentials: string | Credentials | null;
  /**
   * Uses only these client ids. No two processes may use the same id at once. The default is all ids
   * of the credentials, or the first 1024 without credentials.
   */
  readonly ids?: { readonly first: number; readonly last: number };
  /** Replaces the clock as the source of ids for requests without a session. They must increase. */
  readonly nextId?: () => number;
}

const idMax = 2 ** 32 - 2;

/** Returns a client once it can reach the service. Rejects with `ClientError`. */
export async function connect<Typed extends Operations>(
  service: Service<Typed>,
  options: ConnectOptions,
): Promise<Client<Typed>> {
  const client = createClient(service, options);
  try {
    await client.ready();
  } catch (thrown) {
    client.close();
    throw thrown;
  }
  return client;
}

/** The place of a client that runs inside a host. */
export interface Hosting {
  readonly network: LocalNetwork;
  /** The client uses only the part `index` of `count` equal parts of its ids. */
  readonly share: { readonly index: number; readonly count: number };
}

/** Returns a client at once. Its calls wait for the connections. Throws `ClientError`. */
export function createClient<Typed extends Operations>(
  service: Service<Typed>,
  options: ConnectOptions,
  hosting?: Hosting,
): Client<Typed> {
  if (service?.schema !== SERVICE_SCHEMA) {
    const message = 'the service description must come from `optimize emit PLAN --format client`';
    throw new ClientError('configuration', message);
  }
  const { peers: givenPeers, credentials: given } = options;
  const isFile = typeof givenPeers === 'string';
  const readContacts =
    isFile && contactsIn(givenPeers).length > 0 ? () => contactsIn(givenPeers) : undefined;
  const peersIn = (file: string) => (readContacts ? null : readPeers(file, service));
  const peers = isFile ? peersIn(givenPeers) : givenPeers;
  const place = typeof given === 'string' ? ` in ${given}` : '';
  const { dial, allowed } = configured(`the credentials${place}`, () => {
    if (given === undefined) throw new Error('none are given; null is for an insecure deployment');
    const credentials = typeof given === 'string' ? readCredentials(given, Date.now()) : given;
    const remote = dialer(credentials);
    return {
      dial: hosting?.network.dialer(remote, credentials && ownIdentities(credentials)) ?? remote,
      allowed: credentials && clientRanges(credentials),
    };
  });
  const clockIds = new ClockIds(wallClockMs);
  const environment = {
    ranges: rangesFor(service, allowed, options.ids).map((range) => partOf(range, hosting?.share)),
    addressOf: (node: string) => peers?.get(node)?.address ?? null,
    readContacts,
    dial,
    clock: systemClock,
    wallMs: Date.now,
    defer: hosting === undefined ? setImmediate : defer,
    nextId: options.nextId ?? clockIds.next,
    onNodeTime: clockIds.observe,
    token: randomUUID(),
    seed: randomInt(2 ** 32),
  };
  const [own] = allowed ?? [];
  const identity = own && { caller: `${own.role}:${own.first}-${own.first + own.count - 1}` };
  return new Client(service, environment, { ...identity, ...options });
}

/** Returns the groups of the directory. It returns none unless this is the peers file of a managed deployment. */
export function contactsIn(file: string): readonly Contact[] {
  try {
    const { schema, groups }: DirectoryFile = JSON.parse(readFileSync(file, 'utf8'));
    return schema === DIRECTORY_SCHEMA ? groups : [];
  } catch {
    return [];
  }
}

/** Connects to the directory of a managed deployment. Throws if the credentials are malformed. */
export function openDirectory(
  readContacts: () => readonly Contact[],
  credentials: Credentials | null,
): Directory {
  const random = { prng: Prng.fromSeed(randomInt(2 ** 32)), token: randomUUID() };
  return new Directory(
    { dial: dialer(credentials), clock: systemClock, defer: setImmediate, ...random },
    readContacts,
  );
}

function readPeers(file: string, { nodes }: Service): Peers {
  return configured(`the peers file ${file}`, () => {
    const names = nodes.map(({ name }) => name);
    const peers = parsePeers(readFileSync(file, 'utf8'), names);
    if (peers.kind === 'err') throw new Error(peers.error);
    return peers.value;
  });
}

/** Returns the ids to use for each role that sends requests. */
function rangesFor(
  { requests }: Service,
  allowed: readonly ClientRange[] | null,
  ids: ConnectOptions['ids'],
): readonly ClientRange[] {
  const roles = [...new Set(requests.map(({ role }) => role))];
  if (roles.length === 0) {
    throw new ClientError('configuration', 'the program has no channel from an external role');
  }
  const wanted = ids ?? { first: 0, last: allowed === null ? 1023 : idMax };
  const startsAtNatural = wanted.first >>> 0 === wanted.first;
  if (!(startsAtNatural && wanted.first <= wanted.last)) {
    throw new ClientError('configuration', '`ids` must be a range of natural numbers');
  }
  const ranges = roles.flatMap((role) => {
    const everyId = { first: 0, count: idMax + 1 };
    const granted = allowed === null ? everyId : allowed.find((range) => range.role === role);
    if (granted === undefined) return [];
    const first = Math.max(granted.first, wanted.first);
    const count = Math.min(granted.first + granted.count, Math.floor(wanted.last) + 1) - first;
    return count > 0 ? [{ role, first, count }] : [];
  });
  if (ranges.length > 0) return ranges;
  const problem = `the credentials allow no id of ${roles.join(' or ')}`;
  throw new ClientError(
    'forbidden',
    ids === undefined
      ? `${problem}; use one of the folders in clients/ that \`optimize credentials\` wrote`
      : `${problem} from ${ids.first} to ${ids.last}`,
  );
}

function partOf(
  range: ClientRange,
  { index, count }: Hosting['share'] = { index: 0, count: 1 },
): ClientRange {
  const startOf = (part: number): number => range.first + Math.floor((part * range.count) / count);
  return { ...range, first: startOf(index), count: startOf(index + 1) - startOf(index) };
}

function configured<T>(what: string, read: () => T): T {
  try {
    return read();
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    throw new ClientError('configuration', `${what} cannot be used: ${reason}`);
  }
}
