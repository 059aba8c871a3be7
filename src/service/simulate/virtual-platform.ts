/** Runs the groups and the controller of a managed deployment in virtual time, with their real code. */

import { at, defined, invariant } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { Prng } from '../../base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../engine/exec/compile.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { NodeCode } from '../../engine/exec/node-code.ts';
import { memberCount, type TopologyNode, wireTopology } from '../../engine/exec/topology.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { type GroupAddress, groupName } from '../client/catalog.ts';
import { Directory } from '../client/directory.ts';
import { Admin, isSettled } from '../manage/admin.ts';
import { type ChangeRequest, planChange, submitChange } from '../manage/change.ts';
import { Controller } from '../manage/controller.ts';
import { type GroupRecord, Platform } from '../manage/platform.ts';
import { ownerOfHosts, type Release, type Target } from '../manage/release.ts';
import { programOf } from '../manage/release-program.ts';
import { defaultRuntimeLimits } from '../runtime/limits.ts';
import { NodeRunner } from '../runtime/node/runner.ts';
import type { Address } from '../wire/stream.ts';
import { memoryDisk } from './memory-disk.ts';
import { VirtualNetwork, type VirtualProcess } from './virtual-network.ts';

export interface VirtualNode {
  readonly group: number;
  readonly name: string;
  readonly host: string;
  running: { readonly process: VirtualProcess; readonly runner: NodeRunner } | null;
  /** Starts it from its disk. It does nothing once its group is removed. */
  readonly start: () => void;
}

/** Short runs take snapshots too. */
const limits = { ...defaultRuntimeLimits, logBytesMax: 1 << 16 };
const clients = 64;
const noFunctions: ExternalFunctions = {};
/** By the role and the text. All deployments with the same functions share their code. */
const codesWith = memoized((_: ExternalFunctions) => new Map<string, NodeCode>());

const ignore = (): void => undefined;
const unobserved = {
  logger: { info: ignore, warn: ignore, error: ignore },
  timings: { batch: ignore, flush: ignore, quota: ignore },
  onChange: ignore,
};

export class VirtualPlatform extends Platform {
  readonly prng: Prng;
  readonly network: VirtualNetwork;
  readonly admin: Admin;
  /** By port. Those of removed groups stay. */
  readonly nodes: VirtualNode[] = [];
  /** What the controllers have reported. */
  readonly reports: string[] = [];
  protected readonly first: Target;
  readonly #functions: ExternalFunctions;
  readonly #addresses = new Map<number, GroupAddress>();
  #failure: string | null = null;

  constructor(first: Target, seed = 0, functions: ExternalFunctions = noFunctions) {
    super();
    this.first = first;
    this.#functions = functions;
    this.prng = Prng.fromSeed(seed);
    this.network = new VirtualNetwork(this.prng);
    this.admin = this.newAdmin().admin;
  }

  /**
   * Lets time pass until the work ends, and resolves with true. Resolves with false as soon as
   * `isOver` holds. Rejects if the work does, or if a node fails.
   */
  async runUntil(work: Promise<unknown>, isOver: () => boolean): Promise<boolean> {
    let hasEnded = false;
    const end = (): void => {
      hasEnded = true;
    };
    work.then(end, end);
    while (!hasEnded && this.#failure === null && !isOver()) await this.network.advance();
    if (this.#failure !== null) throw new Error(this.#failure);
    if (hasEnded) await work;
    return hasEnded;
  }

  newAdmin(): { readonly admin: Admin; readonly kill: () => void } {
    const process = this.network.spawn();
    const directory = new Directory(process, () => this.directories);
    return { admin: new Admin(directory, process.clock.now, this.#functions), kill: process.kill };
  }

  /** Returns the function that kills it. */
  startController(): () => void {
    const { admin, kill } = this.newAdmin();
    void new Controller(admin, this, (text) => this.reports.push(text)).run(this.first);
    return kill;
  }

  /** Does what `optimize apply` does, and resolves with its notes about the state. */
  async apply(target: Target, request: Partial<ChangeRequest> = {}): Promise<readonly string[]> {
    const notes = await this.submit(target, request);
    await this.settled();
    return notes;
  }

  /** Like `apply`, but does not wait for the controller. */
  async submit(target: Target, request: Partial<ChangeRequest>): Promise<readonly string[]> {
    const change = await planChange(this.admin, { target, mapping: null, replace: [], ...request });
    if (!(await submitChange(this.admin, change))) throw new Error('another change came first');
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

  kill(node: VirtualNode): void {
    node.running?.process.kill();
    node.running = null;
  }

  protected diskBytes(): number {
    return 2 ** 30;
  }

  /** All controllers share this object, and so its records. */
  protected async readRecords(): Promise<readonly (readonly [number, GroupRecord])[]> {
    return [];
  }

  protected async createRecord(_: number, record: GroupRecord): Promise<GroupRecord> {
    return record;
  }

  protected async run(id: number, record: GroupRecord): Promise<GroupAddress> {
    return this.#addresses.get(id) ?? this.#launch(id, record);
  }

  protected async destroy(id: number): Promise<void> {
    this.#addresses.delete(id);
    for (const node of this.nodes.filter(({ group }) => group === id)) this.kill(node);
  }

  protected async writeShared(): Promise<void> {
    // Clients read `directories` instead.
  }

  #launch(group: number, { release, hosts }: GroupRecord): GroupAddress {
    const topology = wireTopology(programOf(release, 0), this.#functions);
    const [plan, firstPort] = [`plan ${group}`, this.nodes.length];
    const addresses = topology.nodes.map(
      ({ index }): Address => ({ kind: 'tcp', host: '', port: firstPort + index }),
    );
    const peers = topology.nodes.map(({ name, index }) => [
      name,
      { address: at(addresses, index), metrics: null },
    ]);
    const address = { plan, peers: Object.fromEntries(peers) };
    this.#addresses.set(group, address);
    for (const identity of topology.nodes) {
      const host = `${ownerOfHosts(group, hosts)} ${at(hosts.colocation, identity.index)}`;
      const code = this.#codeOf(release, topology.program, identity);
      const settings = {
        ...unobserved,
        topology,
        identity,
        plan,
        limits,
        code,
        disk: memoryDisk(),
      };
      const onFailed = (_: string, message: string): void => {
        this.#failure ??= `${groupName(group)}/${identity.name}: ${message}`;
      };
      const start = (): void => {
        if (!this.#addresses.has(group)) return;
        const process = this.network.spawn(host);
        const opened = NodeRunner.open({
          ...process,
          ...settings,
          batching: 'tick',
          durability: 'none',
          expectsData: false,
          wallClockMs: process.clock.now,
          onFailed,
        });
        invariant(opened.kind === 'ok', 'a node recovers from a disk that loses nothing');
        node.running = { process, runner: opened.value };
        this.network.listen(firstPort + identity.index, process, opened.value.accept);
        opened.value.setPeers(addresses);
      };
      const node: VirtualNode = { group, name: identity.name, host, running: null, start };
      this.nodes.push(node);
      start();
    }
    return address;
  }

  #codeOf({ text }: Release, program: Program, { role }: TopologyNode): NodeCode {
    const codes = codesWith(this.#functions);
    const code =
      codes.get(role + text) ??
      compileRole(program, defined(roleNamed(program, role), 'a role'), {
        ...defaultCompileOptions,
        functions: this.#functions,
        limits: limits.exec,
        members: (name) => memberCount(program, name, clients),
      });
    codes.set(role + text, code);
    return code;
  }
}
