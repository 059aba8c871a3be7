/**
 * Runs the groups of a managed deployment on Kubernetes. A group is the StatefulSets, Services, budgets
 * and policies that `emit` writes for a fixed plan. The controller only creates and deletes these objects.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigMap } from 'kubernetes-types/core/v1.d.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import { type GroupAddress, groupName } from '../client/catalog.ts';
import { type Deployment, describeDeployment, paths, peersOf } from '../emit/deployment.ts';
import {
  groupObjects,
  type KubernetesObject,
  labels,
  type ManagedSettings,
  managedResources,
  sharedMapName,
} from '../emit/kubernetes.ts';
import type { Authority } from '../runtime/authority.ts';
import { replaceFile } from '../runtime/replace-file.ts';
import { credentialFiles } from '../wire/identity.ts';
import { namedHosts } from '../wire/named-hosts.ts';
import { printPeers } from '../wire/peers.ts';
import { planHash } from '../wire/plan-hash.ts';
import { decodeRecord, encodeRecord, type GroupRecord, Platform } from './platform.ts';
import { programOf } from './release-program.ts';

const RECORD = 'program.group';
const requestMs = 30_000;

export class KubernetesPlatform extends Platform {
  readonly #settings: ManagedSettings;
  readonly #authority: Authority;
  readonly #server: string;
  readonly #namespace = readFileSync(join(paths.account, 'namespace'), 'utf8');
  readonly #addresses = new Map<number, GroupAddress>();

  /** Must run in the controller's pod. `server` is the host and port of the Kubernetes API. */
  constructor(settings: ManagedSettings, authority: Authority, server: string) {
    super();
    this.#settings = settings;
    this.#authority = authority;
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

  protected async createRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    const metadata = this.#metadata(id);
    const binaryData = { [RECORD]: encodeRecord(record).toString('base64') };
    const data = { 'peers.json': printPeers(this.#describe(id, record).peers) };
    await this.#request('POST', 'ConfigMap', '', { metadata, binaryData, data, immutable: true });
    return recordIn(await this.#request('GET', 'ConfigMap', `/${metadata.name}`));
  }

  /** A controller with a new image thus rolls all groups. */
  protected async run(id: number, record: GroupRecord): Promise<GroupAddress> {
    const known = this.#addresses.get(id);
    if (known !== undefined) return known;
    const { deployment, peers } = this.#describe(id, record);
    for (const { name, hosts } of deployment.groups) {
      const stringData: Record<string, string> = {};
      for (const [member, host] of hosts.entries()) {
        const credentials = await this.#authority.issueHost(host, false);
        for (const part of ['ca', 'cert', 'key'] as const)
          stringData[`${member}.${credentialFiles[part]}`] = credentials[part];
      }
      await this.#request('POST', 'Secret', '', {
        metadata: { ...this.#metadata(id), name },
        stringData,
      });
    }
    for (const object of groupObjects({ ...this.#settings, ...deployment }))
      await this.#apply(object);
    const address = {
      plan: planHash(deployment.topology.program),
      peers: Object.fromEntries(peers),
    };
    this.#addresses.set(id, address);
    return address;
  }

  protected async destroy(id: number): Promise<void> {
    this.#addresses.delete(id);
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

  #describe(id: number, record: GroupRecord) {
    const deployment = describeGroup(this.#settings, this.#metadata(id).name, record);
    const peers = peersOf(
      deployment,
      ({ name, group }) => `${name}.${group.base}.${this.#namespace}.svc`,
    );
    return { deployment, peers };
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
