/**
 * A managed deployment in virtual time: real nodes, controllers and clients on an in-memory network. A
 * seed decides all delays.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import TinyQueue from 'tinyqueue';
import { at, defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../../../src/engine/exec/compile.ts';
import type { NodeCode } from '../../../../src/engine/exec/node-code.ts';
import { memberCount, wireTopology } from '../../../../src/engine/exec/topology.ts';
import { roleNamed } from '../../../../src/language/ir/schema.ts';
import type { GroupAddress } from '../../../../src/service/client/catalog.ts';
import { Client } from '../../../../src/service/client/client.ts';
import { Directory } from '../../../../src/service/client/directory.ts';
import type { Network } from '../../../../src/service/client/group-link.ts';
import { Admin, isSettled } from '../../../../src/service/manage/admin.ts';
import {
  type ChangeRequest,
  planChange,
  submitChange,
} from '../../../../src/service/manage/change.ts';
import { Controller } from '../../../../src/service/manage/controller.ts';
import { type GroupRecord, Platform } from '../../../../src/service/manage/platform.ts';
import type { Release, Target } from '../../../../src/service/manage/release.ts';
import { programOf } from '../../../../src/service/manage/release-program.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import type { NodeRunner } from '../../../../src/service/runtime/node/runner.ts';
import type { Address, Clock, Stream, StreamEvents } from '../../../../src/service/wire/stream.ts';
import { memoryDisk } from '../../runtime/support/memory-disk.ts';
import { openRunner } from '../../runtime/support/runners.ts';

/** Once it is killed, none of its callbacks runs. */
interface Process extends Network {
  readonly defer: (call: () => void) => void;
  readonly streams: Stream[];
  readonly kill: () => void;
}

export interface MemoryNode {
  readonly group: number;
  readonly name: string;
  running: { readonly process: Process; readonly runner: NodeRunner } | null;
  readonly start: () => void;
}

const limits = { ...defaultRuntimeLimits, logBytesMax: 1 << 16 };
const codes = new Map<string, NodeCode>();
/** A scenario that takes longer than this in virtual time is stuck. */
const scenarioMs = 200_000;

export class MemoryDeployment extends Platform {
  readonly prng: Prng;
  readonly admin: Admin;
  /** By port. */
  readonly nodes: MemoryNode[] = [];
  /** What the controllers have reported. */
  readonly reports: string[] = [];
  /** The bytes that a disk claims to have. */
  disk: number = 2 ** 30;
  readonly #first: Target;
  readonly #stored = new Map<number, GroupRecord>();
  readonly #addresses = new Map<number, GroupAddress>();
  readonly #events = new TinyQueue<{ at: number; order: number; call: () => void }>(
    [],
    (a, b) => a.at - b.at || a.order - b.order,
  );
  #now = 0;
  #serial = 0;

  constructor(first: Target, seed = 0) {
    super();
    this.#first = first;
    this.prng = Prng.fromSeed(seed);
    this.admin = this.newAdmin().admin;
  }

  /** Lets virtual time pass until the scenario ends. It starts once all buckets are served. */
  async play(scenario: (killController: () => void) => Promise<void>): Promise<void> {
    const kill = this.startController();
    let isOver = false;
    const played = this.settled().then(() => scenario(kill));
    const end = (): void => {
      isOver = true;
    };
    played.then(end, end);
    while (!isOver && this.#now < scenarioMs) {
      this.#now += 1;
      while ((this.#events.peek()?.at ?? Infinity) <= this.#now) this.#events.pop()?.call();
      await nextTurn();
    }
    if (!isOver)
      throw new Error(`the scenario is stuck after: ${this.reports.slice(-5).join('; ')}`);
    return played;
  }

  newAdmin(): { readonly admin: Admin; readonly kill: () => void } {
    const process = this.#newProcess();
    const directory = new Directory(process, () => this.directories);
    return { admin: new Admin(directory, () => this.#now), kill: process.kill };
  }

  /** Returns the function that kills it. */
  startController(): () => void {
    const { admin, kill } = this.newAdmin();
    void new Controller(admin, this, (text) => this.reports.push(text)).run(this.#first);
    return kill;
  }

  /** Returns a client that follows upgrades, with 16 ids from `first` on. */
  async client(first = 0): Promise<Client> {
    const environment = {
      ...this.#newProcess(),
      ranges: [{ role: 'client', first, count: 16 }],
      addressOf: () => null,
      readContacts: () => this.directories,
      wallMs: () => this.#now,
      nextId: () => ++this.#serial,
      seed: this.prng.below(2 ** 32),
    };
    const client = new Client(this.#first.release.service, environment, {
      timeoutMs: 120_000,
      followsUpgrades: true,
    });
    await client.ready();
    return client;
  }

  /** Does what `optimize apply` does, and resolves with its notes about the state. */
  async apply(target: Target, request: Partial<ChangeRequest> = {}): Promise<readonly string[]> {
    const change = await planChange(this.admin, { target, mapping: null, replace: [], ...request });
    if (!(await submitChange(this.admin, change))) throw new Error('another change came first');
    await this.settled();
    return change.notes;
  }

  /** Rejects if the controller gives up. */
  async settled(): Promise<void> {
    for (;;) {
      const listing = await this.admin.read().catch(() => null);
      if (listing?.catalog.problem?.isPermanent) throw new Error(listing.catalog.problem.text);
      if (listing !== null && isSettled(listing)) return;
      await this.admin.pause(200);
    }
  }

  kill(node: MemoryNode): void {
    node.running?.process.kill();
    node.running = null;
  }

  protected diskBytes(): number {
    return this.disk;
  }

  protected async readRecords(): Promise<readonly (readonly [number, GroupRecord])[]> {
    return [...this.#stored];
  }

  protected async createRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    this.#stored.set(id, record);
    return record;
  }

  protected async run(id: number, { release }: GroupRecord): Promise<GroupAddress> {
    const address = this.#addresses.get(id) ?? this.#launch(id, release);
    this.#addresses.set(id, address);
    return address;
  }

  protected async destroy(id: number): Promise<void> {
    for (const node of this.nodes.filter(({ group }) => group === id)) this.kill(node);
    this.#stored.delete(id);
  }

  protected async writeShared(): Promise<void> {
    // Clients read `directories` instead.
  }

  #launch(group: number, release: Release): GroupAddress {
    const program = programOf(release, 0);
    const topology = wireTopology(program, {});
    const plan = `plan ${group}`;
    const addresses = topology.nodes.map(
      ({ index }): Address => ({ kind: 'tcp', host: '', port: this.nodes.length + index }),
    );
    for (const identity of topology.nodes) {
      const role = defined(roleNamed(program, identity.role), 'a role');
      const options = {
        ...defaultCompileOptions,
        limits: limits.exec,
        members: (name: string) => memberCount(program, name, 64),
      };
      const code = codes.get(role.name + release.text) ?? compileRole(program, role, options);
      codes.set(role.name + release.text, code);
      const settings = {
        topology,
        identity,
        plan,
        limits,
        code,
        disk: memoryDisk(),
        wallClockMs: () => this.#now,
      };
      const onFailed = (_: string, message: string): never => {
        throw new Error(`g${group}/${identity.name}: ${message}`);
      };
      const start = (): void => {
        const process = this.#newProcess();
        node.running = {
          process,
          runner: openRunner({ ...process, ...settings, durability: 'none', onFailed }),
        };
        node.running.runner.setPeers(addresses);
      };
      const node: MemoryNode = { group, name: identity.name, running: null, start };
      this.nodes.push(node);
      start();
    }
    const peers = topology.nodes.map(({ name, index }) => [
      name,
      { address: at(addresses, index), metrics: null },
    ]);
    return { plan, peers: Object.fromEntries(peers) };
  }

  #newProcess(): Process {
    let isAlive = true;
    const clock: Clock = {
      now: () => this.#now,
      after: (delayMs, call) => {
        let isDue = true;
        this.#events.push({
          at: this.#now + delayMs,
          order: this.#serial++,
          call: () => isAlive && isDue && call(),
        });
        return () => {
          isDue = false;
        };
      },
    };
    const process: Process = {
      clock,
      prng: this.prng.split(),
      token: `${this.#serial++}`,
      defer: (call) => void clock.after(0, call),
      dial: (address, events) => this.#connect(process, address, events),
      streams: [],
      kill: () => {
        isAlive = false;
        for (const stream of process.streams) stream.close();
      },
    };
    return process;
  }

  #connect(from: Process, address: Address, events: StreamEvents & { onOpen: () => void }): Stream {
    const server = this.nodes[address.kind === 'tcp' ? address.port : -1]?.running ?? null;
    const delayMs = 1 + this.prng.below(4);
    let isOpen = true;
    const close = (): void => {
      if (!isOpen) return;
      isOpen = false;
      from.clock.after(delayMs, events.onClosed);
      server?.process.clock.after(delayMs, () => accepted?.onClosed());
    };
    const streamTo = (receiver: Process, deliver: (bytes: Buffer) => void): Stream => {
      const write = (bytes: Uint8Array): boolean => {
        const copy = Buffer.from(bytes);
        if (isOpen) receiver.clock.after(delayMs, () => deliver(copy));
        return true;
      };
      return {
        write,
        queued: () => 0,
        pause: () => undefined,
        resume: () => undefined,
        end: close,
        close,
      };
    };
    const accepted = server?.runner.accept(streamTo(from, events.onBytes), null);
    const stream = streamTo(server?.process ?? from, (bytes) => accepted?.onBytes(bytes));
    for (const each of [from, server?.process]) each?.streams.push(stream);
    if (server === null) close();
    else from.clock.after(0, events.onOpen);
    return stream;
  }
}
