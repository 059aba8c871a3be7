/**
 * Runs a managed deployment on Kubernetes. The common hosts are one StatefulSet. A group with hosts of its
 * own is the StatefulSets, Services, budgets and policies that `emit` writes for a fixed plan.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigMap } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { at } from '../../base/assert.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import { groupName } from '../client/catalog.ts';
import {
  containersOf,
  type Deployment,
  describeDeployment,
  paths,
  ports,
} from '../emit/deployment.ts';
import {
  commonHosts,
  commonHostsName,
  groupObjects,
  type KubernetesObject,
  labels,
  type ManagedSettings,
  managedResources,
  sharedMapName,
} from '../emit/kubernetes.ts';
import { replaceFile } from '../runtime/replace-file.ts';
import type { HostContact } from '../wire/host-control.ts';
import { credentialsAsFiles } from '../wire/identity.ts';
import { type NamedHost, namedHosts } from '../wire/named-hosts.ts';
import { type ContainerOptions, ContainerPlatform, type Tenancy } from './container-platform.ts';
import { decodeRecord, encodeRecord, type GroupRecord } from './platform.ts';
import type { Release } from './release.ts';
import { programOf } from './release-program.ts';

const RECORD = 'program.group';
const requestMs = 30_000;
/** With two gateways, HTTP survives the loss of a host even if no group runs on the common ones. */
const commonHostsMin = 2;
const commonHostsMax = 32;

export class KubernetesPlatform extends ContainerPlatform {
  readonly #settings: ManagedSettings;
  readonly #server: string;
  readonly #namespace = readFileSync(join(paths.account, 'namespace'), 'utf8');
  /** What this controller has applied. One with a new image thus rolls all pods. */
  readonly #appliedGroups = new Set<number>();
  #appliedCount = 0;
  readonly #ownHosts = new Map<number, readonly Tenancy[]>();

  /** Must run in the controller's pod. `server` is the host and port of the Kubernetes API. */
  constructor(options: ContainerOptions, settings: ManagedSettings, server: string) {
    super(options);
    this.#settings = settings;
    this.#server = server;
  }

  protected diskBytes(): number {
    const [, count, prefix = '', binary] = /^(\d+)(.)(i?)$/.exec(this.#settings.storage) ?? [];
    return Number(count) * (binary ? 1024 : 1000) ** (2 + 'MGT'.indexOf(prefix));
  }

  protected async readRecords(): Promise<readonly (readonly [number, GroupRecord])[]> {
    const selector = `?labelSelector=${labels.partOf}=${this.#settings.name}`;
    const { items } = await this.#request<{ items: ConfigMap[] }>('GET', 'ConfigMap', selector);
    return items.map((each) => [Number(each.metadata?.name?.replace(/.*-g/, '')), recordIn(each)]);
  }

  protected async storeRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    const metadata = this.#metadata(id);
    const binaryData = { [RECORD]: encodeRecord(record).toString('base64') };
    await this.#request('POST', 'ConfigMap', '', { metadata, binaryData, immutable: true });
    return recordIn(await this.#request('GET', 'ConfigMap', `/${metadata.name}`));
  }

  protected commonCount(): number {
    const used = this.commonRecords().flatMap(({ hosts }) => hosts.colocation);
    return Math.max(commonHostsMin, 1 + Math.max(...used));
  }

  /** The common hosts suit a placement only while each is known to have a machine or a zone to itself. */
  protected commonLimit({ spread: wanted }: Release): number {
    const { spread } = this.#settings;
    if (wanted === undefined) return commonHostsMax;
    if (spread?.zones !== wanted.zones) return 0;
    return Math.min(commonHostsMax, spread.zones > 1 ? spread.zones : spread.machines);
  }

  protected commonHost(number: number): HostContact {
    const base = commonHostsName(this.#settings.name);
    return this.#contact(`${base}-${number}`, base, `host-${number}`);
  }

  protected override ownHosts(id: number, record: GroupRecord): readonly Tenancy[] {
    const tenancies =
      this.#ownHosts.get(id) ??
      containersOf(this.#describe(id, record)).map(({ name, group, host }) => ({
        contact: this.#contact(name, group.base, at(host.nodes, 0)),
        runs: host,
      }));
    this.#ownHosts.set(id, tenancies);
    return tenancies;
  }

  protected override async provide(id: number, record: GroupRecord): Promise<void> {
    await this.#provideCommonHosts();
    if (record.hosts.pool === 'shared' || this.#appliedGroups.has(id)) return;
    const deployment = this.#describe(id, record);
    for (const { name, hosts } of deployment.groups)
      await this.#createSecret({ ...this.#metadata(id), name }, hosts);
    for (const object of groupObjects({ ...this.#settings, ...deployment }))
      await this.#apply(object);
    this.#appliedGroups.add(id);
  }

  protected async destroy(id: number): Promise<void> {
    this.#appliedGroups.delete(id);
    this.#ownHosts.delete(id);
    const selector = `?labelSelector=${labels.deployment}=${this.#metadata(id).name}`;
    for (const kind of Object.keys(managedResources)) await this.#request('DELETE', kind, selector);
  }

  /** Other pods see a ConfigMap only after a delay, so commands in this pod get a file of their own. */
  protected async writeShared(name: string, text: string): Promise<void> {
    replaceFile(join(paths.shared, name), text);
    const metadata = { name: sharedMapName(this.#settings.name) };
    const map: ConfigMap = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { [name]: text },
    };
    await this.#apply(map, name);
  }

  async #provideCommonHosts(): Promise<void> {
    const count = this.commonCount();
    if (count === this.#appliedCount) return;
    // The Secret never changes, so it has the keys of all hosts that there may be.
    const all = commonHosts(this.#settings, commonHostsMax);
    for (const { name, hosts } of all.groups) await this.#createSecret({ name }, hosts);
    for (const object of groupObjects(commonHosts(this.#settings, count)))
      await this.#apply(object);
    this.#appliedCount = count;
  }

  async #createSecret(metadata: ObjectMeta, hosts: readonly NamedHost[]): Promise<void> {
    const stringData: Record<string, string> = {};
    for (const [member, host] of hosts.entries()) {
      const files = credentialsAsFiles(await this.options.authority.issueHost(host, false));
      for (const [file, text] of Object.entries(files)) stringData[`${member}.${file}`] = text;
    }
    await this.#request('POST', 'Secret', '', { metadata, stringData });
  }

  #contact(pod: string, service: string, identity: string): HostContact {
    return { host: `${pod}.${service}.${this.#namespace}.svc`, port: ports.control, identity };
  }

  #describe(id: number, record: GroupRecord): Deployment {
    return describeGroup(this.#settings, this.#metadata(id).name, record);
  }

  #metadata(id: number) {
    const name = `${this.#settings.name}-${groupName(id)}`;
    return { name, labels: { [labels.deployment]: name, [labels.partOf]: this.#settings.name } };
  }

  /** Server-side apply leaves the fields of other managers alone. */
  async #apply(object: KubernetesObject, manager = 'controller'): Promise<void> {
    const path = `/${object.metadata?.name}?fieldManager=compart-${manager}&force=true`;
    await this.#request('PATCH', object.kind ?? '', path, object);
  }

  /** Creating an object that exists is no error. */
  async #request<T>(method: string, kind: string, path: string, body?: object): Promise<T> {
    const [group, resource] = managedResources[kind] ?? [];
    const api = group === '' ? 'api/v1' : `apis/${group}/v1`;
    const response = await fetch(
      `https://${this.#server}/${api}/namespaces/${this.#namespace}/${resource}${path}`,
      {
        method,
        headers: {
          authorization: `Bearer ${readFileSync(join(paths.account, 'token'), 'utf8')}`,
          'content-type': method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json',
        },
        body: body ? JSON.stringify(body) : null,
        signal: AbortSignal.timeout(requestMs),
      },
    ).catch((thrown) => {
      throw new Error(`cannot reach the Kubernetes API: ${(thrown.cause ?? thrown).message}`);
    });
    const reply = (await response.json()) as T & { message?: string; reason?: string };
    if (response.ok || reply.reason === 'AlreadyExists') return reply;
    throw new Error(`Kubernetes refuses a ${kind}: ${reply.message}`);
  }
}

/** Returns the containers of the group with this name. */
export function describeGroup(
  settings: ManagedSettings,
  name: string,
  { release, identity, hosts }: GroupRecord,
): Deployment {
  const topology = wireTopology(programOf(release, identity), {});
  const shared = namedHosts(topology, hosts.colocation);
  // No host is predicted to take longer than the bottleneck.
  const utilization = 1 / Math.max(1, ...shared.map(({ nodes }) => nodes.length));
  const roles = topology.program.roles.map((role) => ({ name: role.name, utilization }));
  const plan = { roles, predicted: { throughput: settings.capacity } };
  return describeDeployment(
    plan,
    topology,
    {
      ...settings,
      name,
      partOf: settings.name,
      spread: release.spread,
      gatewayIdentities: [],
      isCompiled: false,
    },
    shared,
  );
}

function recordIn({ binaryData }: ConfigMap): GroupRecord {
  return decodeRecord(Buffer.from(binaryData?.[RECORD] ?? '', 'base64'));
}
