/**
 * The orchestrator of `optimize run`. It issues credentials, starts the nodes of a program on their
 * hosts, distributes their addresses, starts them again when they die, and stops them. The nodes need
 * nothing else from it. All processes exit when it does.
 */

import { join } from 'node:path';
import { defined } from '../../../base/assert.ts';
import { counted } from '../../../base/counted.ts';
import { memberCount, type Topology, wireTopology } from '../../../engine/exec/topology.ts';
import type { Program } from '../../../language/ir/program.ts';
import { clientRoles, roleNamed } from '../../../language/ir/schema.ts';
import { systemClock } from '../../wire/event-loop.ts';
import type { Credentials } from '../../wire/identity.ts';
import type { PeerEntry } from '../../wire/peers.ts';
import { planHash } from '../../wire/plan-hash.ts';
import { dialer, wallClockMs } from '../../wire/sockets.ts';
import type { Address, Dial } from '../../wire/stream.ts';
import type { Authority } from '../authority.ts';
import type { FromNode, MetricObject, ProcessStatus } from '../control.ts';
import { callsEmbeddedCode } from '../node-thread.ts';
import type { NodeFailure } from '../serve-node.ts';
import type { ThrottleSetting } from '../throttle.ts';
import { type ProgramRecord, programRecord } from '../volume.ts';
import { type ChildEvents, Host, type NodeChild, spawnBinary } from './child.ts';
import { generateApart, type RoleSources } from './code-generator.ts';
import { DeploymentFolder } from './deployment-folder.ts';
import type { DeploymentEvent, DeploymentOptions } from './deployment-options.ts';
import { listenDeadlineMs, restartDelayMs, wasHealthy } from './restart-policy.ts';
import { type NodeRecord, type NodeView, newNodeRecord, type StartProblem } from './state.ts';

/** A process that takes longer to report its metrics is left out of a scrape. */
const metricsWaitMs = 2_000;
/** The credentials of a local deployment should outlast it. */
export const credentialDays = 3650;

/** What `run` needs of a deployment, whether it is fixed or managed. */
export type Running = Pick<
  Supervisor,
  | 'nodes'
  | 'sharedHosts'
  | 'failures'
  | 'hasFailed'
  | 'credentials'
  | 'credentialsFolder'
  | 'start'
  | 'stop'
  | 'killAll'
  | 'metrics'
  | 'requestStatus'
  | 'throttle'
  | 'silentNodes'
>;

/** Runs one deployment on this machine. */
export class Supervisor {
  readonly topology: Topology;
  readonly plan: string;
  /** Has the layout of `optimize credentials` once the deployment has started. */
  readonly credentialsFolder: string;
  readonly #options: DeploymentOptions;
  readonly #folder: DeploymentFolder;
  readonly #texts: ProgramRecord;
  readonly #records: readonly NodeRecord[];
  #sources: RoleSources;
  #credentials: Credentials | null = null;
  #dial = dialer(null);
  /** A throttled process takes this many times as long to report. */
  #timeFactor = 1;
  #phase: 'starting' | 'running' | 'stopping' = 'starting';
  #problem: StartProblem | null = null;
  #onChange: (() => void)[] = [];
  readonly #cancels = new Set<() => void>();

  /** Throws if the deployment folder is not writable or is in use. */
  constructor(program: Program, options: DeploymentOptions) {
    this.#options = options;
    this.#sources = options.group?.sources ?? new Map();
    this.topology = wireTopology(program, options.functions);
    this.plan = planHash(program);
    this.credentialsFolder = join(options.folder, 'credentials');
    this.#texts = programRecord({ original: program, steps: [], ...options.origin, program });
    this.#folder = new DeploymentFolder(options.folder, this.topology, this.plan);
    const { kept } = this.#folder;
    this.#records = this.topology.nodes.map((identity) =>
      newNodeRecord(identity, kept.has(identity.name)),
    );
  }

  get nodes(): readonly NodeView[] {
    return this.#records.map(({ identity, phase, child, address, restarts, status, faults }) => {
      const incarnation = status?.incarnation ?? 0;
      const pid = child?.pid ?? null;
      return { identity, phase, pid, address, incarnation, restarts, status, faults };
    });
  }

  /** Empty if each node has a process to itself. */
  get sharedHosts(): readonly Host[] {
    return [...new Set(this.topology.nodes.flatMap((node) => this.#options.hostOf(node) ?? []))];
  }

  /** The address of each node by index; null until the node has first listened. */
  get addresses(): readonly (Address | null)[] {
    return this.#records.map(({ address }) => address);
  }

  /** By name. It has null for a node that has never listened. */
  get peers(): Readonly<Record<string, PeerEntry | null>> {
    return Object.fromEntries(
      this.#records.map(({ identity, address, metricsAddress: metrics }) => [
        identity.name,
        address && { address, metrics },
      ]),
    );
  }

  /** Credentials for all client ids. Null before the start, and if the deployment is insecure. */
  get credentials(): Credentials | null {
    return this.#credentials;
  }

  /** Connects to a node with `credentials`. */
  readonly dial: Dial = (...target) => this.#dial(...target);

  /** The failures that stopped nodes for good, in node order. */
  get failures(): readonly NodeFailure[] {
    return this.#records.flatMap(({ failure, phase }) =>
      phase === 'failed' && failure !== null ? [failure] : [],
    );
  }

  /** True if every member has a process that stays down. */
  get hasFailed(): boolean {
    return this.topology.domains.every(({ nodes }) =>
      nodes.some((index) => this.#records[index]?.phase === 'failed'),
    );
  }

  /**
   * Resolves to null once all processes are connected and ready. On failure, stops them all and
   * resolves to the problem. With `inTurn`, the nodes of a group start one after the other, because
   * all at once would starve the groups that serve already.
   */
  async start({ inTurn }: { readonly inTurn?: boolean } = {}): Promise<StartProblem | null> {
    const { group, isSecure } = this.#options;
    if (group !== undefined) return this.#startAsGroup(group.authority, inTurn === true);
    const binaries = new Map(this.#records.map((record) => [record, this.#binaryOf(record)]));
    const needsCode = [...binaries.values()].includes(null);
    await Promise.all([needsCode && this.#generateCode(), isSecure && this.#issueCredentials()]);
    if (this.#problem === null) for (const each of binaries) this.#spawn(...each);
    const missing = (): readonly NodeRecord[] => this.#records.filter(({ wasReady }) => !wasReady);
    this.#schedule(this.#options.startMs, () => {
      if (this.#phase !== 'starting') return;
      const names = missing().map(({ identity }) => identity.name);
      this.#problem ??= { kind: 'time', message: `timed out waiting for ${names.join(', ')}` };
      this.#notify();
    });
    await this.#until(() => this.#problem !== null || missing().length === 0);
    if (this.#problem !== null) {
      await this.stop();
      return this.#problem;
    }
    this.#phase = 'running';
    this.#publish();
    this.#killHungProcesses();
    return null;
  }

  /**
   * Stops all processes. Resolves to the names of the nodes that had to be killed after `graceMs`.
   */
  async stop(graceMs: number = this.#options.graceMs): Promise<readonly string[]> {
    this.#interrupt();
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    const killed: string[] = [];
    for (const { child } of this.#records) child?.send({ kind: 'stop' });
    this.#schedule(graceMs, () => {
      for (const { child, identity } of this.#records) {
        if (child === null) continue;
        killed.push(identity.name);
        child.kill();
      }
    });
    await this.#until(() => this.#records.every(({ child }) => child === null));
    for (const cancel of this.#cancels) cancel();
    this.#folder.close();
    return killed;
  }

  /** Requests a status report from every process. The reports appear in `nodes` as they arrive. */
  requestStatus(): void {
    for (const { child } of this.#records) child?.send({ kind: 'report' });
  }

  /** Returns the metrics of all running processes. Each series has the label `node`. */
  async metrics(): Promise<readonly MetricObject[]> {
    return (await Promise.all(this.#records.map((record) => this.#metricsOf(record)))).flat();
  }

  /** Returns the names of the nodes that are down, lack a link, or do not respond in time. */
  async silentNodes(waitMs: number): Promise<readonly string[]> {
    const silent = this.#records.map(async (record) => {
      const responds = (await this.#metricsOf(record, waitMs)).length > 0;
      return responds && record.status?.connected ? [] : [record.identity.name];
    });
    return (await Promise.all(silent)).flat();
  }

  async #metricsOf(record: NodeRecord, waitMs = metricsWaitMs): Promise<readonly MetricObject[]> {
    if (record.phase !== 'up') return [];
    return new Promise((resolve) => {
      // This timer must survive a stop, because the gateways of other groups wait for the answer.
      const cancel = systemClock.after(waitMs, () => resolve([]));
      const isRequested = record.onMetrics.length > 0;
      record.onMetrics.push((metrics) => {
        cancel();
        resolve(metrics);
      });
      if (!isRequested) record.child?.send({ kind: 'metrics' });
    });
  }

  /** Throttles the running processes for a benchmark (see `throttle.ts`). */
  throttle(setting: ThrottleSetting): void {
    this.#timeFactor = setting.timeFactor;
    for (const { child } of this.#records) child?.send({ kind: 'throttle', setting });
  }

  /** Kills all processes without waiting for them. */
  killAll(): void {
    this.#interrupt();
    for (const { child } of this.#records) child?.kill();
  }

  /** Restarts processes from the beginning, and waits only until each one listens or has failed. */
  async #startAsGroup(authority: Authority | null, inTurn: boolean): Promise<StartProblem | null> {
    this.#phase = 'running';
    const isDecided = ({ address, failure, phase }: NodeRecord) =>
      this.#phase === 'stopping' || address !== null || failure !== null || phase === 'failed';
    for (const record of this.#records) {
      record.credentials = (await authority?.issueNode(record.identity.name, false)) ?? null;
      this.#spawn(record);
      if (inTurn) await this.#until(() => isDecided(record));
    }
    await this.#until(() => this.#records.every(isDecided));
    const blocked = this.#records.find(({ failure }) => failure?.kind === 'port')?.failure ?? null;
    if (blocked !== null) await this.stop();
    else if (this.#phase === 'running') this.#killHungProcesses();
    return blocked;
  }

  #interrupt(): void {
    if (this.#phase === 'starting') this.#problem ??= { kind: 'spawn', message: 'interrupted' };
    this.#phase = 'stopping';
  }

  /** Even a node that starts on a compiled engine may restart on Node.js. */
  async #generateCode(): Promise<void> {
    try {
      this.#sources = await generateApart(this.topology.program, this.#options.limits.exec);
    } catch (thrown) {
      this.#problem ??= { kind: 'spawn', message: (thrown as Error).message };
    }
  }

  async #issueCredentials(): Promise<void> {
    // The certificate library is slow to load, and insecure deployments do not need it.
    const { Authority, defaultClients } = await import('../authority.ts');
    const { topology, credentialsFolder: folder } = this;
    const { clients } = this.#options;
    try {
      const authority = await Authority.open({
        folder,
        nowMs: wallClockMs(),
        days: credentialDays,
      });
      for (const each of this.#records)
        each.credentials = await authority.issueNode(each.identity.name);
      for (const [name, ids] of defaultClients(topology, clients))
        await authority.issueClient(name, ids);
      const all = clientRoles(topology.program).map(({ name: role }) => {
        return { role, first: 0, count: memberCount(topology.program, role, clients) };
      });
      if (all.length > 0) this.#credentials = await authority.issueClient(null, all);
      this.#dial = dialer(this.#credentials);
    } catch (thrown) {
      const reason = thrown instanceof Error ? thrown.message : String(thrown);
      this.#problem ??= { kind: 'disk', message: `cannot use ${folder}: ${reason}` };
    }
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#onChange.push(resolve));
  }

  #notify(): void {
    for (const call of this.#onChange.splice(0)) call();
  }

  #schedule(delayMs: number, call: () => void): void {
    const cancel = systemClock.after(delayMs, () => {
      this.#cancels.delete(cancel);
      call();
    });
    this.#cancels.add(cancel);
  }

  #binaryOf({ identity }: NodeRecord): string | null {
    return this.#options.binaryOf(this.topology.program, identity);
  }

  #spawn(record: NodeRecord, binary: string | null = this.#binaryOf(record)): void {
    if (this.#phase === 'stopping') return;
    const { identity } = record;
    record.phase = 'starting';
    record.status = null;
    record.failure = null;
    record.onMetrics = [];
    record.upSince = null;
    record.lastMessageAt = systemClock.now();
    let child: NodeChild;
    try {
      child = this.#startChild(record, binary);
    } catch (thrown) {
      const reason = thrown instanceof Error ? thrown.message : String(thrown);
      this.#problem ??= { kind: 'spawn', message: `cannot start ${identity.name}: ${reason}` };
      this.#handleExit(record, reason);
      return;
    }
    record.child = child;
    const { program } = this.topology;
    const role = defined(roleNamed(program, identity.role), 'the plan has this role');
    const needsThread = callsEmbeddedCode(program, role);
    this.#sendStart(record, child, needsThread);
    // A thread that starts slowly is no reason to kill the other nodes of its host.
    if (needsThread) return;
    // A fixed deployment has one deadline for the first start of all processes.
    if (record.restarts === 0 && this.#options.group === undefined) return;
    const { startMs, leaseMs } = this.#options;
    const deadlineMs =
      record.restarts === 0 ? startMs : listenDeadlineMs(record.recentRestarts, leaseMs);
    this.#schedule(deadlineMs, () => {
      if (record.phase === 'starting' && record.child === child) child.kill();
    });
  }

  #startChild(record: NodeRecord, binary: string | null): NodeChild {
    const logFile = this.#folder.logFile(record.identity);
    const events: ChildEvents = {
      onMessage: (message) => this.#handleMessage(record, message),
      onExit: (how) => this.#handleExit(record, how),
    };
    if (binary !== null) return spawnBinary(binary, logFile, events);
    const host = this.#options.hostOf(record.identity) ?? new Host({ ...this.#options, logFile });
    return host.add(events);
  }

  #sendStart(record: NodeRecord, child: NodeChild, needsThread: boolean): void {
    const { identity, credentials } = record;
    const { functionsFile, clients, batching, durability, limits, seed, statusMs } = this.#options;
    const { program } = this.topology;
    const address = this.#addressFor(record);
    const settings = {
      ...{ program, functionsFile, clients, batching, durability, limits, seed },
      sources: this.#sources.get(identity.role) ?? [],
      texts: this.#texts,
      places: this.#options.places,
      plan: this.plan,
      name: identity.name,
      address,
      metricsAddress: record.metricsAddress ?? loopback(0),
      credentials,
      revokedFile: this.#options.group?.revokedFile,
      folder: this.#folder.dataFolder(identity),
      expectsData: record.hasData,
    };
    const { group } = this.#options;
    const label = group === undefined ? identity.name : `${group.name}/${identity.name}`;
    child.send({ kind: 'start', settings, label, needsThread, statusMs });
  }

  /** Reuses the previous address, if any, so that peers and clients can reconnect. */
  #addressFor({ address, identity }: NodeRecord): Address {
    if (address !== null) return address;
    const { portBase } = this.#options;
    return loopback(portBase === null ? 0 : portBase + identity.index);
  }

  #handleMessage(record: NodeRecord, message: FromNode): void {
    record.lastMessageAt = systemClock.now();
    switch (message.kind) {
      case 'listening':
        this.#handleListening(record, message);
        break;
      case 'status':
        this.#handleStatus(record, message.status);
        break;
      case 'metrics':
        for (const call of record.onMetrics.splice(0)) call(message.metrics);
        break;
      case 'failed':
        record.failure = message.failure;
        if (this.#phase === 'starting') {
          const { kind, message: text } = message.failure;
          this.#problem ??= { kind, message: `${record.identity.name}: ${text}` };
        }
        break;
    }
    this.#notify();
  }

  /**
   * Records that the node has durable state. Its peers notice a lost disk too, but a node may have
   * no peers, and all of them may lose their disks together.
   */
  #markHasData(record: NodeRecord): void {
    if (record.hasData) return;
    record.hasData = true;
    this.#publish();
  }

  #handleStatus(record: NodeRecord, status: ProcessStatus): void {
    const { faults, lastFault, flushes, hasDiverged = false } = status.counters;
    if (lastFault !== null) {
      // A process counts from 0, but the record spans all processes of the node.
      const reported = record.status?.counters.faults ?? 0;
      const hasJustDiverged = hasDiverged && !record.status?.counters.hasDiverged;
      if (reported === 0 || hasJustDiverged) this.#emit('fault', record, lastFault);
      const count = (record.faults?.count ?? 0) + faults - reported;
      record.faults = { count, latest: lastFault, hasDiverged };
    }
    record.status = status;
    record.wasReady ||= status.connected && status.waitsFor === null;
    if (flushes > 0) this.#markHasData(record);
  }

  #handleListening(
    record: NodeRecord,
    message: Extract<FromNode, { readonly kind: 'listening' }>,
  ): void {
    record.address = message.address;
    record.metricsAddress = message.metricsAddress;
    record.phase = 'up';
    // A group may adopt buckets before the first status has reported a flush.
    if (this.#options.group !== undefined) this.#markHasData(record);
    record.upSince = systemClock.now();
    const { addresses } = this;
    // At the first start, one announcement to each process is enough.
    if (this.#phase !== 'starting' || addresses.every((address) => address !== null)) {
      for (const { child, identity } of this.#records) {
        child?.send({ kind: 'peers', addresses: this.#options.seenBy(identity.index, addresses) });
      }
    }
    if (message.cut !== null) this.#emit('up', record, `discarded a torn write: ${message.cut}`);
    if (this.#phase !== 'running') return;
    this.#publish();
    if (record.restarts > 0)
      this.#emit('up', record, `after ${counted(record.restarts, 'restart')}`);
  }

  /**
   * Writes `deployment.json` and `peers.json`. If that fails, new clients find no addresses, but
   * connected ones are not affected.
   */
  #publish(): void {
    const problem = this.#folder.write(
      this.#records.map(({ identity, address, metricsAddress: metrics, child, hasData }) => {
        return { identity, address, metrics, pid: child?.pid ?? null, kept: hasData };
      }),
    );
    if (problem !== null) this.#options.onEvent({ kind: 'failed', node: '', text: problem });
  }

  #handleExit(record: NodeRecord, how: string): void {
    const { restart, portBase } = this.#options;
    const { failure } = record;
    record.child = null;
    record.phase = 'down';
    this.#notify();
    if (this.#phase === 'starting') {
      this.#problem ??= { kind: 'spawn', message: `${record.identity.name} exited (${how})` };
    }
    if (this.#phase !== 'running') return;
    this.#emit('exited', record, failure?.message ?? how);
    if (wasHealthy(record, restart)) record.recentRestarts = 0;
    if (failure?.kind === 'port') {
      // Another process took a port. Any free port will do, unless the user chose the ports.
      record.metricsAddress = null;
      if (portBase === null) record.address = null;
    }
    const delayMs = restartDelayMs(failure?.kind ?? null, record.recentRestarts, restart);
    if (delayMs === null) {
      record.phase = 'failed';
      this.#emit('failed', record, 'its member stays down');
      return;
    }
    record.recentRestarts += 1;
    this.#emit('restarting', record, `in ${delayMs} ms`);
    this.#schedule(delayMs, () => {
      record.restarts += 1;
      this.#spawn(record);
    });
  }

  /**
   * Kills a hung process of a member with several processes, because its siblings wait for it. A
   * member with a single process may be arbitrarily slow.
   */
  #killHungProcesses(): void {
    const { leaseMs } = this.#options;
    const now = systemClock.now();
    for (const { identity, phase, lastMessageAt, child } of this.#records) {
      const hasSiblings = this.topology.domains[identity.domain]?.nodes.length !== 1;
      const isSilent = now - lastMessageAt > leaseMs * this.#timeFactor;
      if (hasSiblings && phase === 'up' && isSilent) child?.kill();
    }
    this.#schedule(Math.max(50, leaseMs / 4), () => this.#killHungProcesses());
  }

  #emit(kind: DeploymentEvent['kind'], record: NodeRecord, text: string): void {
    this.#options.onEvent({ kind, node: record.identity.name, text });
  }
}

function loopback(port: number): Address {
  return { kind: 'tcp', host: '127.0.0.1', port };
}
