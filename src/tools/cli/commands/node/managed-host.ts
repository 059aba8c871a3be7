/**
 * Runs the units that a controller has sent (ADR 35). Each is a folder on the volume, so the host starts
 * again without the controller.
 */

import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Client } from '../../../../service/client/client.ts';
import { createClient } from '../../../../service/client/connect.ts';
import { ports } from '../../../../service/emit/deployment.ts';
import { clientSettings, type Gateway, startGateway } from '../../../../service/gateway/gateway.ts';
import type { GatewaySettings } from '../../../../service/manage/container-platform.ts';
import { importFunctions } from '../../../../service/runtime/functions-file.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { makeFolder } from '../../../../service/runtime/make-folder.ts';
import { replaceFile } from '../../../../service/runtime/replace-file.ts';
import { portFailure } from '../../../../service/runtime/serve-node.ts';
import { StandaloneHost } from '../../../../service/runtime/standalone-host.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import {
  type GroupSettings,
  type HostOrders,
  type HostReport,
  type Unit,
  unitFiles,
  unitNames,
} from '../../../../service/wire/host-control.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import type { Context } from '../../context.ts';
import { openFilesMax } from '../gateway/serve.ts';
import { prepareApart } from '../run/prepare-apart.ts';
import type { NodeFlags } from './prepare.ts';

export interface HostFlags extends Omit<NodeFlags, 'name' | 'peers' | 'set' | 'insecure'> {
  readonly credentials: string;
  readonly listen: string;
  readonly metrics: string;
}

/** The flags of `optimize node` that a host does not have. */
export const nodeDefaults = { set: [], insecure: false } as const;

/** A unit is complete once it has this file. */
const VERSION_FILE = 'version';
/** A unit gets this name before it is deleted, so that a crash leaves no half of it. */
const TRASH = '.trash';
const retryMs = 5000;

export class ManagedHost {
  readonly nodes: StandaloneHost = new StandaloneHost();
  readonly #context: Context;
  readonly #flags: HostFlags;
  /** The address on which nodes and the gateway listen. */
  readonly #interface: string;
  readonly #log = newLogger('host', systemClock);
  readonly #filesMax = openFilesMax();
  /** By the name of the unit. */
  readonly #versions = new Map<string, string>();
  readonly #starting = new Set<string>();
  #gateway: { readonly client: Client; readonly server: Gateway } | null = null;
  /** Orders wait for each other. Compilations do too, because each needs much memory. */
  #obeyed: Promise<unknown> = Promise.resolve();
  #compiled: Promise<unknown> = Promise.resolve();
  #hasServed = false;
  #isStopping = false;

  constructor(context: Context, flags: HostFlags, listensOn: string) {
    this.#context = context;
    this.#flags = flags;
    this.#interface = listensOn;
    rmSync(this.#pathOf(TRASH), { recursive: true, force: true });
    for (const name of readdirSync(flags.folder)) {
      const file = this.#pathOf(name, VERSION_FILE);
      if (existsSync(file)) void this.#start(name, readFileSync(file, 'utf8'));
    }
  }

  obey({ remove, put }: HostOrders): Promise<HostReport> {
    return this.#inTurn(async () => {
      if (this.#isStopping) throw new Error('it is stopping');
      for (const name of remove) await this.#remove(name);
      const units = Object.entries(put).filter(
        ([name, { version }]) => this.#versions.get(name) !== version,
      );
      // The revocations must be there before a group starts.
      for (const [name, unit] of units) this.#store(name, unit);
      for (const [name, { version }] of units) void this.#start(name, version);
      const versions = Object.fromEntries(this.#versions);
      return { versions, residentBytes: process.memoryUsage.rss() };
    });
  }

  /**
   * A host with a gateway stays ready once it has been. An unready one gets no calls, so a group that
   * starts or fails on all hosts would take the whole service away.
   */
  waitsFor(needsLinks: boolean): string | null {
    if (this.#isStopping) return 'the end of the process';
    if (this.#hasServed && !needsLinks) return null;
    if (![...this.#versions.keys()].some(isRunnable)) return 'orders from the controller';
    const [unit] = this.#starting;
    if (unit !== undefined) return `${unit} to start`;
    const unconnected = this.#gateway?.client.whyNotReady()?.message;
    const awaited =
      this.nodes.waitsFor(needsLinks) ?? (unconnected && `its gateway: ${unconnected}`);
    this.#hasServed ||= !awaited && this.#gateway !== null;
    return awaited ?? null;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#obeyed;
    // The last requests of the gateway need the nodes.
    await this.#gateway?.server.stop();
    await this.nodes.stop();
    this.#log.info({}, 'stopped');
  }

  #inTurn<T>(step: () => Promise<T>): Promise<T> {
    const done = this.#obeyed.then(step);
    this.#obeyed = done.catch(() => undefined);
    return done;
  }

  #store(name: string, { version, files }: Unit): void {
    makeFolder(this.#pathOf(name), 0o700);
    for (const [file, content] of Object.entries(files))
      replaceFile(this.#pathOf(name, file), Buffer.from(content, 'base64'));
    replaceFile(this.#pathOf(name, VERSION_FILE), version);
  }

  async #remove(name: string): Promise<void> {
    if (!this.#versions.has(name)) return;
    this.#versions.delete(name);
    this.#starting.delete(name);
    await this.nodes.stop(name);
    renameSync(this.#pathOf(name), this.#pathOf(TRASH));
    rmSync(this.#pathOf(TRASH), { recursive: true });
    this.#log.info({ group: name }, 'deleted a retired group');
  }

  /** Tries until the unit runs, or is no longer wanted. */
  async #start(name: string, version: string): Promise<void> {
    this.#versions.set(name, version);
    if (!isRunnable(name)) return;
    const isWanted = (): boolean => !this.#isStopping && this.#versions.get(name) === version;
    this.#starting.add(name);
    for (; isWanted(); await pause(retryMs)) {
      try {
        if (name !== unitNames.gateway) await this.#startGroup(name, isWanted);
        else await this.#inTurn(() => this.#startGateway());
        if (isWanted()) this.#starting.delete(name);
        return;
      } catch (thrown) {
        this.#log.error({ unit: name }, `it cannot start: ${(thrown as Error).message}`);
      }
    }
  }

  /** The folder of a group has all that `optimize node` would need. */
  async #startGroup(group: string, isWanted: () => boolean): Promise<void> {
    const { name, firstPort } = this.#settingsOf<GroupSettings>(group);
    const flags: NodeFlags = {
      ...this.#flags,
      ...nodeDefaults,
      name,
      peers: this.#pathOf(group, 'peers.json'),
      folder: this.#pathOf(group, 'data'),
      credentials: this.#pathOf(group),
      listen: printAddress(this.#addressAt(firstPort)),
      revoked: this.#pathOf(unitNames.revoked, 'revoked'),
    };
    const record = this.#pathOf(group, unitFiles.record);
    const compiled = this.#compiled.then(() =>
      isWanted() ? prepareApart(this.#context, record, flags, 'node') : null,
    );
    this.#compiled = compiled.catch(() => undefined);
    const prepared = await compiled;
    if (prepared === null || !isWanted()) return;
    if (typeof prepared === 'number') throw new Error('see the error above');
    this.nodes.start(prepared.nodes, group);
  }

  /** It replaces a gateway with an earlier token. */
  async #startGateway(): Promise<void> {
    await this.#gateway?.server.stop();
    this.#gateway = null;
    const { service, token } = this.#settingsOf<GatewaySettings>(unitNames.gateway);
    const log = newLogger('gateway', systemClock);
    const options = {
      ...clientSettings(log),
      peers: this.#pathOf(unitNames['peers.json'], 'peers.json'),
      credentials: this.#pathOf(unitNames.gateway),
      functions: await importFunctions(this.#flags.functions ?? null),
    };
    const share = { index: 0, count: 1 };
    const client = createClient(service, options, { network: this.nodes.network, share });
    const listen = this.#addressAt(ports.gateway);
    const serving = { client, listen, token, log, filesMax: this.#filesMax, findAbsent: null };
    const started = await startGateway({ ...serving, name: 'gateway' });
    if (started.kind === 'err') {
      client.close();
      throw new Error(portFailure(listen, started.error.reason).message);
    }
    this.#gateway = { client, server: started.value };
  }

  #addressAt(port: number) {
    return { kind: 'tcp', host: this.#interface, port } as const;
  }

  #settingsOf<T>(unit: string): T {
    return JSON.parse(readFileSync(this.#pathOf(unit, unitFiles.settings), 'utf8'));
  }

  #pathOf(...names: readonly string[]): string {
    return join(this.#flags.folder, ...names.map((name) => basename(name)));
  }
}

/** The other units are only files. */
function isRunnable(unit: string): boolean {
  return unit !== unitNames['peers.json'] && unit !== unitNames.revoked;
}
