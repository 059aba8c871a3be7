/**
 * Runs the groups of a managed deployment in containers, each with an `optimize host` (ADR 35). The
 * *common* hosts outlast all groups, and serve HTTP. A group that they have no room for gets its own.
 */

import { at, defined } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import { isOperator } from '../../language/ir/buckets.ts';
import { type GroupAddress, type GroupRoom, groupName } from '../client/catalog.ts';
import type { Service } from '../client/service.ts';
import { ports } from '../emit/deployment.ts';
import type { Authority } from '../runtime/authority.ts';
import {
  CONTROLLER,
  type GroupSettings,
  type HostContact,
  unitFiles,
  unitNames,
} from '../wire/host-control.ts';
import { credentialsAsFiles } from '../wire/identity.ts';
import { type NamedHost, namedHosts } from '../wire/named-hosts.ts';
import { type Peers, printPeers } from '../wire/peers.ts';
import { planHash } from '../wire/plan-hash.ts';
import type { Admin } from './admin.ts';
import { HostLink, type Wanted, type WantedUnit } from './host-link.ts';
import { encodeRecord, type GroupRecord, isDirectory, Platform } from './platform.ts';
import type { Release } from './release.ts';
import { programOf } from './release-program.ts';
import { hasRoom, requireHosts } from './room.ts';

/** The settings of the unit `gateway`. */
export interface GatewaySettings {
  readonly service: Service;
  readonly token: string;
}

export interface ContainerOptions {
  readonly authority: Authority;
  readonly gateway: GatewaySettings;
  readonly report: (text: string) => void;
}

/** The nodes that a group has in one container. */
export interface Tenancy {
  readonly contact: HostContact;
  readonly runs: NamedHost;
}

interface Layout {
  readonly tenancies: readonly Tenancy[];
  readonly plan: string;
  readonly peers: Peers;
}

const updateMs = 500;
/** Each gateway has this many client ids, far above those that `optimize credentials` hands out. */
const gatewayIds = { first: 2 ** 30, count: 1024 };

export abstract class ContainerPlatform extends Platform {
  protected readonly options: ContainerOptions;
  /** The number of hosts, if the platform cannot create any. */
  protected readonly hostsMax: number | undefined;
  /** By the name of the container. */
  readonly #links = new Map<string, HostLink>();
  #isRetired: (id: number) => boolean = () => false;

  constructor(options: ContainerOptions, hostsMax?: number) {
    super();
    this.options = options;
    this.hostsMax = hostsMax;
  }

  /** Keeps all hosts up to date until the admin is closed. None of them holds up another. */
  async directHosts(admin: Admin): Promise<void> {
    const { authority, report } = this.options;
    let areNew = this.records.size === 0;
    const credentials = await authority.issueNode(CONTROLLER, false);
    for (; !admin.isClosed; await admin.pause(updateMs)) {
      const ofGroups = [...this.records].flatMap((group) => this.#layoutOf(...group).tenancies);
      const all = [...this.#commonHosts(), ...ofGroups.map(({ contact }) => contact)];
      const contacts = new Map(all.map((contact) => [contact.host, contact]));
      for (const host of this.#links.keys()) if (!contacts.has(host)) this.#links.delete(host);
      for (const [host, contact] of contacts) {
        const link = this.#links.get(host) ?? new HostLink(contact, credentials, areNew, report);
        this.#links.set(host, link);
        void link.update(() => this.#wantedAt(host));
      }
      areNew = true;
    }
  }

  /** A host that is down deletes its part when it is back. */
  override remove(isGone: (id: number) => boolean): Promise<void> {
    this.#isRetired = (id) => !this.records.has(id) && isGone(id);
    return super.remove(isGone);
  }

  override room(): GroupRoom {
    const room = super.room();
    const reports = this.#commonHosts().flatMap(({ host }) => this.#links.get(host)?.report ?? []);
    const sharesHosts = reports.every(({ residentBytes }) => hasRoom(residentBytes, room));
    const hostsMax = this.hostsMax && numbersBelow(this.hostsMax).filter(this.#isUp).length;
    return { ...room, sharesHosts, hostsMax };
  }

  /** Returns the number of common hosts that the groups need. */
  protected abstract commonCount(): number;
  /** Returns the number of common hosts that a group of this release may use. */
  protected abstract commonLimit(release: Release): number;
  protected abstract commonHost(number: number): HostContact;
  /** See `createRecord`. */
  protected abstract storeRecord(id: number, record: GroupRecord): Promise<GroupRecord>;

  /** A platform that can create containers overrides this and `provide`. */
  protected ownHosts(_id: number, _record: GroupRecord): readonly Tenancy[] {
    return [];
  }

  /** Creates the containers that the group needs. Is called at every step of the controller. */
  protected async provide(_id: number, _record: GroupRecord): Promise<void> {}

  /** The record fixes the hosts and the ports, so that the addresses are known while a host is down. */
  protected async createRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    requireHosts({ hostsMax: this.hostsMax }, record.hosts);
    const colocation = this.#onCommonHosts(id, record);
    if (colocation !== null) {
      const shared = { ...record, hosts: { colocation, pool: 'shared' } } as const;
      const firstPort = this.#freePorts(portCount(shared));
      // The network policies of Kubernetes open only a range of ports.
      const isOpen = firstPort + portCount(shared) - 1 <= ports.lastNode;
      if (isOpen || this.hostsMax !== undefined)
        return this.storeRecord(id, { ...shared, firstPort });
    }
    const hosts = { ...record.hosts, pool: 'own' } as const;
    return this.storeRecord(id, { ...record, hosts, firstPort: ports.node });
  }

  protected async run(id: number, record: GroupRecord): Promise<GroupAddress> {
    await this.provide(id, record);
    const { plan, peers } = this.#layoutOf(id, record);
    return { plan, peers: Object.fromEntries(peers) };
  }

  protected commonRecords(): readonly GroupRecord[] {
    return [...this.records.values()].filter(({ hosts }) => hosts.pool === 'shared');
  }

  #commonHosts(): readonly HostContact[] {
    return numbersBelow(this.commonCount()).map((number) => this.commonHost(number));
  }

  readonly #isUp = (number: number): boolean =>
    !this.#links.get(this.commonHost(number).host)?.isDown;

  /** Returns the common host of each node, or null if they have no room. */
  #onCommonHosts(id: number, { release, hosts }: GroupRecord): readonly number[] | null {
    const { colocation, pool } = hosts;
    const limit = this.commonLimit(release);
    const isAsPlanned = colocation.every((host) => host < limit && this.#isUp(host));
    if (pool === 'shared' && isAsPlanned) return colocation;
    // The directory of a plan without shared hosts takes the first ones.
    const candidates = typeof pool === 'number' ? numbersBelow(limit) : this.#freeHosts(limit);
    // A new group needs all its members to start. Waiting for one is the last resort.
    const down = this.hostsMax === undefined ? [] : candidates.filter((host) => !this.#isUp(host));
    const free = [...candidates.filter(this.#isUp), ...down];
    const needed = sortedBy(new Set(colocation), (host) => host);
    if (free.length < needed.length) return null;
    // The shift keeps the likely leaders apart.
    return colocation.map((host) => at(free, (needed.indexOf(host) + id) % needed.length));
  }

  /** Returns the hosts without data. A platform that cannot create any takes the others after those. */
  #freeHosts(limit: number): readonly number[] {
    const data = this.commonRecords().filter(({ release }) => !isDirectory(release));
    const groupsOn = (host: number): number =>
      data.filter(({ hosts }) => hosts.colocation.includes(host)).length;
    const existing = sortedBy(numbersBelow(Math.min(limit, this.commonCount())), groupsOn);
    return existing.filter((host) => groupsOn(host) === 0 || this.hostsMax !== undefined);
  }

  /** Returns the first of `count` consecutive ports that no group on the common hosts has. */
  #freePorts(count: number): number {
    let first: number = ports.node;
    for (const record of sortedBy(this.commonRecords(), firstPortOf)) {
      if (first + count <= firstPortOf(record)) break;
      first = firstPortOf(record) + portCount(record);
    }
    return first;
  }

  #layoutOf(id: number, record: GroupRecord): Layout {
    const { plan, parts } = shapeOf(record);
    const tenancies =
      record.hosts.pool === 'shared'
        ? parts.map(({ number, runs }) => ({ contact: this.commonHost(number), runs }))
        : this.ownHosts(id, record);
    const peers = tenancies.flatMap(({ contact: { host }, runs }) => {
      const on = (port: number) => ({ kind: 'tcp', host, port }) as const;
      const metrics = on(ports.metrics);
      return runs.nodes.map(
        (node, place) => [node, { address: on(firstPortOf(record) + place), metrics }] as const,
      );
    });
    return { tenancies, plan, peers: new Map(peers) };
  }

  #wantedAt(host: string): Wanted {
    const units = new Map<string, WantedUnit>();
    for (const [file, text] of this.published)
      units.set(unitNames[file], { version: sha256(text), files: async () => ({ [file]: text }) });
    const number = this.#commonHosts().findIndex((each) => each.host === host);
    if (number !== -1 && this.published.has('peers.json'))
      units.set(unitNames.gateway, this.#gatewayUnit(number));
    for (const [id, record] of this.records) {
      const { tenancies, peers } = this.#layoutOf(id, record);
      const runs = tenancies.find(({ contact }) => contact.host === host)?.runs;
      if (runs !== undefined) units.set(groupName(id), this.#groupUnit(record, runs, peers));
    }
    return { units, isRetired: this.#isRetired };
  }

  #gatewayUnit(host: number): WantedUnit {
    const { authority, gateway } = this.options;
    const { first, count } = gatewayIds;
    const roles = new Set(gateway.service.requests.map(({ role }) => role));
    const ids = [...roles]
      .filter((role) => !isOperator(role))
      .map((role) => ({ role, first: first + host * count, count }));
    const files = async () => ({
      ...credentialsAsFiles(await authority.issueClient(null, ids)),
      [unitFiles.settings]: JSON.stringify(gateway),
    });
    // A running gateway takes the service from the directory, so a new one is no reason to restart it.
    return { version: sha256(JSON.stringify([ids, gateway.token])), files };
  }

  #groupUnit(record: GroupRecord, runs: NamedHost, peers: Peers): WantedUnit {
    const settings: GroupSettings = { name: runs.name, firstPort: firstPortOf(record) };
    const files = async () => ({
      ...credentialsAsFiles(await this.options.authority.issueHost(runs, false)),
      [unitFiles.record]: encodeRecord(record),
      [unitFiles.settings]: JSON.stringify(settings),
      'peers.json': printPeers(peers),
    });
    return { version: `${record.identity}`, files };
  }
}

/** Returns the plan hash of a group, and its nodes by the number of their host. */
const shapeOf = memoized(({ release, identity, hosts: { colocation } }: GroupRecord) => {
  const topology = wireTopology(programOf(release, identity), {});
  const names = topology.nodes.map(({ name }) => name);
  const shared = namedHosts(topology, colocation);
  const hosts = shared.length > 0 ? shared : names.map((name) => ({ name, nodes: [name] }));
  const parts = hosts.map((runs) => ({
    number: at(colocation, names.indexOf(at(runs.nodes, 0))),
    runs,
  }));
  return { plan: planHash(topology.program), parts };
});

/** Returns the most nodes that a group has on one host. */
function portCount({ hosts: { colocation } }: GroupRecord): number {
  return Math.max(...colocation.map((host) => colocation.filter((each) => each === host).length));
}

function firstPortOf({ firstPort }: GroupRecord): number {
  return defined(firstPort, 'the record of a group in containers has ports');
}

function numbersBelow(count: number): readonly number[] {
  return Array.from({ length: count }, (_, number) => number);
}
