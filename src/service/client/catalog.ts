/** What the directory of a managed deployment holds. Everything here is plain JSON. */

import type { BucketRange, MovableRole } from '../../language/ir/buckets.ts';
import type { PeerEntry } from '../wire/peers.ts';
import type { Service } from './service.ts';

/** The schema of the peers file of a managed deployment. */
export const DIRECTORY_SCHEMA = 'compart/directory@1';

/** The group that owns a bucket before the first start has given it to one. */
export const NOBODY = 0;

/** A file in the directory. */
export interface FileName {
  readonly sha256: string;
  readonly pieces: number;
}

/** What clients and operators must know about the program of a group. */
export interface GroupInterface {
  /** It includes the operator's channels. Its plan hash is not that of any group. */
  readonly service: Service;
  readonly roles: readonly MovableRole[];
  /** The members without buckets that close during a move. Groups of earlier versions lack this. */
  readonly gates?: readonly MovableRole[] | undefined;
  /** The nodes that each external role connects to. */
  readonly facing: Readonly<Record<string, readonly string[]>>;
}

/** The processes of a group that has been started. */
export interface GroupAddress {
  /** Its plan hash, which no other group has. */
  readonly plan: string;
  /** A node that has failed to start has no address. */
  readonly peers: Readonly<Record<string, PeerEntry | null>>;
}

/** How the state of a retiring group becomes that of the active ones. */
export interface Upgrade {
  /** True if it goes through the catalog's mapping. */
  readonly isMapped: boolean;
  /** True if facts change their bucket. All buckets must then move at once. */
  readonly rehashes: boolean;
  /** Its time, in milliseconds since 1970. Catalogs of earlier versions lack this and `kept`. */
  readonly atMs?: number;
  /** By the first bucket of each role: the added tables that the mapping filled in no bucket. */
  readonly kept?: Readonly<Record<number, readonly string[]>>;
}

/** Where the nodes of a group run. */
export interface GroupHosts {
  /** The number of each node's host, by node index. */
  readonly colocation: readonly number[];
  /** Whose hosts these are: those of all groups, its own, or those of the group with this number. */
  readonly pool: 'shared' | 'own' | number;
}

/** The members, log and program of a group never change. Its number is never used again. */
export interface Group {
  readonly id: number;
  readonly isDirectory: boolean;
  /** A `retiring` group stops once it has no buckets. A `restoring` one is loading a backup. */
  readonly state: 'active' | 'retiring' | 'restoring';
  readonly release: FileName;
  readonly interface: FileName;
  readonly hosts: GroupHosts;
  readonly address?: GroupAddress;
  readonly upgrade?: Upgrade | undefined;
}

/** What one replica may use, in bytes. */
export type Room = Readonly<Record<'memory' | 'disk', number>>;

export interface GroupRoom extends Room {
  /** True if new groups with co-located nodes would share their hosts, and so their memory. */
  readonly sharesHosts?: boolean;
  /** The number of hosts that are up, if the platform cannot create any. */
  readonly hostsMax?: number | undefined;
}

export interface Catalog {
  readonly groups: readonly Group[];
  readonly nextGroup: number;
  /** The group that should serve each bucket. The last bucket is the directory. */
  readonly wanted: readonly number[];
  /** The predicted throughput of the plan in commands per second, or 0 if there is no prediction. */
  readonly capacity: number;
  /** The user's mapping for the groups with an `upgrade`, if there is one. */
  readonly mapping?: FileName | undefined;
  /** The version that the latest mapping converts, or has converted. */
  readonly mappedVersion?: string | undefined;
  readonly room: GroupRoom;
  /** The serial numbers of revoked certificates, and the names of revoked callers of the gateways. */
  readonly revoked: Readonly<Record<'certificates' | 'callers', readonly string[]>>;
  /** Why the controller makes no progress. A `permanent` problem needs another `apply`. */
  readonly problem?: { readonly text: string; readonly isPermanent: boolean } | undefined;
}

export interface Move extends BucketRange {
  readonly epoch: number;
  readonly source: number;
  readonly target: number;
}

/** The directory at one revision. */
export interface Listing {
  readonly revision: number;
  readonly catalog: Catalog;
  /** By bucket: the group that serves it, and the epoch of its last move. */
  readonly owners: readonly number[];
  readonly epochs: readonly number[];
  readonly move: Move | null;
}

/** All that it takes to connect to a group. */
export interface Contact extends GroupAddress {
  readonly id: number;
  readonly interface: GroupInterface;
}

/** The peers file of a managed deployment lists only the groups that may hold the directory. */
export interface DirectoryFile {
  readonly schema: typeof DIRECTORY_SCHEMA;
  readonly groups: readonly Contact[];
}

/** Adds revocations. None is ever taken back. */
export function withRevoked(catalog: Catalog, added: Partial<Catalog['revoked']> = {}): Catalog {
  const union = (kind: keyof typeof added) => [
    ...new Set(catalog.revoked[kind].concat(added[kind] ?? [])),
  ];
  return {
    ...catalog,
    revoked: { certificates: union('certificates'), callers: union('callers') },
  };
}

export function groupName(id: number): string {
  return `g${id}`;
}
