/**
 * Starts the processes of a program, distributes their addresses, restarts them when they die, and
 * stops them. The supervisor holds no protocol state. All processes exit when it does.
 */
import { rmSync } from 'node:fs';
import { defined } from '../../base/assert.ts';
import type { RoleSource } from '../../exec/codegen/compile-kernel.ts';
import { roleSource } from '../../exec/compile.ts';
import { type Topology, topologyOf } from '../../exec/topology.ts';
import type { Program } from '../../ir/program.ts';
import { roleNamed } from '../../ir/schema.ts';
import { planHash } from '../../wire/plan-hash.ts';
import { systemClock } from '../../wire/sockets.ts';
import type { Address } from '../../wire/stream.ts';
import type { FailureKind, FromNode } from '../control.ts';
import type { ThrottleSetting } from '../throttle.ts';
import { NodeChild } from './child.ts';
import { DeploymentFolder } from './deployment-folder.ts';
import type { DeploymentOptions } from './deployment-options.ts';
import { decideRestart, listenDeadlineMs, wasHealthy } from './restart-policy.ts';
import {
  type MemberRecord,
  type NodeRecord,
  type NodeView,
  newMemberRecord,
  newNodeRecord,
  type StartProblem,
} from './state.ts';

/** Runs one deployment on this machine. */
export class Supervisor {
  readonly topology: Topology;
  readonly plan: string;
  readonly #options: DeploymentOptions;
  readonly #folder: DeploymentFolder;
  readonly #records: readonly NodeRecord[];
  readonly #members: readonly MemberRecord[];
  /** The generated code, by role. */
  readonly #sources = new Map<string, RoleSource>();
  #lastLife = 0;
  /** A throttled process takes this many times as long to report. */
  #timeFactor = 1;
  #phase: 'starting' | 'running' | 'stopping' = 'starting';
  #problem: StartProblem | null = null;
  #onChange: (() => void) | null = null;
  readonly #cancels = new Set<() => void>();

  /** Throws if the deployment folder is not writable or is in use. */
  constructor(program: Program, options: DeploymentOptions) {
    this.#options = options;
    this.topology = topologyOf(program, options);
    this.plan = planHash(program);
    this.#folder = new DeploymentFolder(options.folder, this.topology, this.plan);
    const { kept } = this.#folder;
    this.#records = this.topology.nodes.map((identity) =>
      newNodeRecord(identity, kept.has(identity.name)),
    );
    this.#members = this.topology.domains.map(newMemberRecord);
  }

  get nodes(): readonly NodeView[] {
    return this.#records.map((record) => ({
      identity: record.identity,
      phase: record.phase,
      pid: record.child?.pid ?? null,
      address: record.address,
      incarnation: this.#memberOf(record).incarnation,
      restarts: record.restarts,
      status: record.status,
    }));
  }

  /** The address of each node by index; null until the node has first listened. */
  get addresses(): readonly (Address | null)[] {
    return this.#records.map(({ address }) => address);
  }

  /** The failures that stopped members for good, in node order. */
  get failures(): readonly { readonly kind: FailureKind; readonly message: string }[] {
    return this.#records.flatMap(({ failure, failureText, phase }) =>
      phase === 'failed' && failure !== null ? [{ kind: failure, message: failureText ?? '' }] : [],
    );
  }

  /**
   * Resolves to null once all processes are connected and running. On failure, stops them all and
   * resolves to the problem.
   */
  async start(): Promise<StartProblem | null> {
    for (const record of this.#records) this.#spawn(record);
    this.#schedule(this.#options.startMs, () => {
      if (this.#phase !== 'starting') return;
      const missing = this.#records.filter(({ isConnected }) => !isConnected);
      const names = missing.map(({ identity }) => identity.name).join(', ');
      this.#problem ??= { kind: 'time', message: `timed out waiting for ${names}` };
      this.#onChange?.();
    });
    await this.#until(
      () => this.#problem !== null || this.#records.every(({ isConnected }) => isConnected),
    );
    if (this.#problem !== null) {
      await this.stop();
      return this.#problem;
    }
    this.#phase = 'running';
    for (const record of this.#records) this.#startEvaluation(record);
    this.#publish();
    this.#checkLeases();
    return null;
  }

  /**
   * Stops all processes. Resolves to the names of the nodes that had to be killed after `graceMs`.
   */
  async stop(): Promise<readonly string[]> {
    this.#phase = 'stopping';
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    const killed: string[] = [];
    for (const { child } of this.#records) child?.send({ kind: 'stop' });
    this.#schedule(this.#options.graceMs, () => {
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

  /** Throttles the running processes for a benchmark (see `throttle.ts`). */
  throttle(setting: ThrottleSetting): void {
    this.#timeFactor = setting.timeFactor;
    for (const { child } of this.#records) child?.send({ kind: 'throttle', setting });
  }

  /** Kills all processes without waiting for them. */
  killAll(): void {
    if (this.#phase === 'starting') this.#problem ??= { kind: 'spawn', message: 'interrupted' };
    this.#phase = 'stopping';
    for (const { child } of this.#records) child?.kill();
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await new Promise<void>((resolve) => {
        this.#onChange = resolve;
      });
    }
    this.#onChange = null;
  }

  #schedule(delayMs: number, call: () => void): void {
    const cancel = systemClock.after(delayMs, () => {
      this.#cancels.delete(cancel);
      call();
    });
    this.#cancels.add(cancel);
  }

  #memberOf({ identity }: NodeRecord): MemberRecord {
    return defined(this.#members[identity.domain], 'the topology has this fault domain');
  }

  #nodesOf({ domain }: MemberRecord): readonly NodeRecord[] {
    return domain.nodes.map((index) => defined(this.#records[index], 'the topology has this node'));
  }

  #spawn(record: NodeRecord): void {
    if (this.#phase === 'stopping') return;
    const { identity } = record;
    this.#lastLife += 1;
    const life = this.#lastLife;
    record.life = life;
    record.phase = 'starting';
    record.isConnected = false;
    record.hasStarted = false;
    record.status = null;
    record.upSince = null;
    record.lastMessageAt = systemClock.now();
    try {
      const logFile = this.#folder.logFile(identity);
      const child = new NodeChild(
        { logFile, entry: this.#options.entry, execArgv: this.#options.execArgv },
        {
          onMessage: (message) => this.#handleMessage(record, message),
          onExit: (how) => this.#handleExit(record, how),
        },
      );
      record.child = child;
      this.#sendStart(record, child, life);
    } catch (thrown) {
      const reason = thrown instanceof Error ? thrown.message : String(thrown);
      record.child = null;
      this.#problem ??= { kind: 'spawn', message: `cannot start ${identity.name}: ${reason}` };
      this.#handleExit(record, reason);
      return;
    }
    // During startup, `start` applies one deadline to all processes.
    if (this.#phase === 'starting') return;
    const restarts = record.soloRestarts + this.#memberOf(record).restarts;
    this.#schedule(listenDeadlineMs(restarts, this.#options.leaseMs), () => {
      if (record.phase === 'starting' && record.life === life) record.child?.kill();
    });
  }

  #sendStart(record: NodeRecord, child: NodeChild, life: number): void {
    const { identity } = record;
    const options = this.#options;
    const { program } = this.topology;
    const role = defined(roleNamed(program, identity.role), 'the plan has this role');
    const source = this.#sources.get(role.name) ?? roleSource(program, role, options.limits.exec);
    this.#sources.set(role.name, source);
    const address = this.#addressFor(record);
    if (address.kind === 'unix') rmSync(address.path, { force: true });
    child.send({
      kind: 'start',
      program,
      source,
      functionsFile: options.functionsFile,
      plan: this.plan,
      clients: options.clients,
      index: identity.index,
      incarnation: this.#memberOf(record).incarnation,
      life,
      batching: options.batching,
      durability: options.durability,
      limits: options.limits,
      seed: options.seed + identity.index,
      address,
      dataFolder: this.#folder.dataFolder(identity),
      expectsData: record.hasData,
      statusMs: options.statusMs,
    });
  }

  /** Reuses the previous address, if any, so that peers and clients can reconnect. */
  #addressFor({ address, identity }: NodeRecord): Address {
    if (address !== null) return address;
    const { transport, portBase } = this.#options;
    if (transport === 'unix') return { kind: 'unix', path: this.#folder.socketFile(identity) };
    const port = portBase === null ? 0 : portBase + identity.index;
    return { kind: 'tcp', host: '127.0.0.1', port };
  }

  #handleMessage(record: NodeRecord, message: FromNode): void {
    record.lastMessageAt = systemClock.now();
    switch (message.kind) {
      case 'listening':
        this.#handleListening(record, message);
        break;
      case 'connected':
        record.isConnected = true;
        if (this.#phase === 'running') this.#startEvaluation(record);
        break;
      case 'status':
        record.status = message.status;
        if (message.status.flushes > 0) this.#markHasData(record);
        break;
      case 'failed':
        record.failure = message.why;
        record.failureText = message.message;
        if (this.#phase === 'starting') {
          this.#problem ??= {
            kind: message.why,
            message: `${record.identity.name}: ${message.message}`,
          };
        }
        break;
    }
    this.#onChange?.();
  }

  /**
   * Records that the node has durable state. From now on, an empty data folder means a lost disk.
   */
  #markHasData(record: NodeRecord): void {
    if (record.hasData) return;
    record.hasData = true;
    this.#publish();
  }

  #handleListening(
    record: NodeRecord,
    message: Extract<FromNode, { readonly kind: 'listening' }>,
  ): void {
    record.address = message.address;
    record.phase = 'up';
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
    this.#emit('up', record, `at incarnation ${this.#memberOf(record).incarnation}`);
    // Peers may stay down for a long time, so start after one second even without them.
    this.#schedule(1000, () => {
      if (record.phase === 'up') this.#startEvaluation(record);
    });
  }

  /**
   * Writes `deployment.json`. If that fails, new clients find no addresses, but connected ones are
   * not affected.
   */
  #publish(): void {
    const problem = this.#folder.write(
      this.#records.map(({ identity, address, child, hasData }) => {
        return { identity, address, pid: child?.pid ?? null, kept: hasData };
      }),
    );
    if (problem !== null) this.#options.onEvent({ kind: 'failed', node: '', text: problem });
  }

  #startEvaluation(record: NodeRecord): void {
    if (record.hasStarted || record.child === null) return;
    record.hasStarted = true;
    record.child.send({ kind: 'go' });
  }

  #handleExit(record: NodeRecord, how: string): void {
    const member = this.#memberOf(record);
    record.child = null;
    record.phase = member.phase === 'failed' ? 'failed' : 'down';
    this.#onChange?.();
    if (this.#phase === 'starting') {
      this.#problem ??= { kind: 'spawn', message: `${record.identity.name} exited (${how})` };
      return;
    }
    if (this.#phase === 'stopping') return;
    this.#emit('exited', record, record.failureText ?? how);
    if (member.phase === 'stopping') {
      this.#restartMemberIfDown(member);
      return;
    }
    if (member.phase === 'up') this.#applyRestartPolicy(record, member);
  }

  #applyRestartPolicy(record: NodeRecord, member: MemberRecord): void {
    const { restart, restartsAlone, portBase } = this.#options;
    if (wasHealthy(record, restart)) {
      record.soloRestarts = 0;
      member.restarts = 0;
    }
    // Another process took the port. Any free port will do, unless the user chose the ports.
    if (record.failure === 'port' && portBase === null) record.address = null;
    const decision = decideRestart(
      {
        failure: record.failure,
        restartsAlone: restartsAlone(record.identity.role),
        isWholeMember: member.domain.nodes.length === 1,
        soloRestarts: record.soloRestarts,
        memberRestarts: member.restarts,
      },
      restart,
    );
    if (decision.kind === 'restart-part') {
      record.soloRestarts += 1;
      record.failure = null;
      record.failureText = null;
      this.#emit('restarting', record, `alone, in ${decision.backoffMs} ms`);
      this.#schedule(decision.backoffMs, () => this.#restart(record, member));
      return;
    }
    member.phase = decision.kind === 'give-up' ? 'failed' : 'stopping';
    member.backoffMs = decision.kind === 'give-up' ? 0 : decision.backoffMs;
    if (decision.kind === 'give-up') {
      for (const sibling of this.#nodesOf(member)) sibling.phase = 'failed';
      this.#emit('failed', record, `${member.domain.role}:${member.domain.member} stays down`);
    }
    for (const sibling of this.#nodesOf(member)) sibling.child?.kill();
    if (member.phase === 'stopping') this.#restartMemberIfDown(member);
  }

  #restart(record: NodeRecord, member: MemberRecord): void {
    if (member.phase !== 'up' || record.child !== null) return;
    record.restarts += 1;
    this.#spawn(record);
  }

  /**
   * Restarts a member as its next incarnation, once its last process has exited and the backoff has
   * passed.
   */
  #restartMemberIfDown(member: MemberRecord): void {
    const records = this.#nodesOf(member);
    const [first] = records;
    if (first === undefined || records.some(({ child }) => child !== null)) return;
    member.phase = 'backing-off';
    member.restarts += 1;
    this.#emit('restarting', first, `with its whole member, in ${member.backoffMs} ms`);
    this.#schedule(member.backoffMs, () => {
      member.phase = 'up';
      member.incarnation += 1;
      for (const sibling of records) {
        sibling.failure = null;
        sibling.failureText = null;
        this.#restart(sibling, member);
      }
    });
  }

  /**
   * Kills a hung process of a member with several processes, so that the whole member is seen to
   * fail. A member with a single process may be arbitrarily slow.
   */
  #checkLeases(): void {
    const { leaseMs } = this.#options;
    const now = systemClock.now();
    for (const record of this.#records) {
      const hasSiblings = this.#memberOf(record).domain.nodes.length > 1;
      const isSilent = now - record.lastMessageAt > leaseMs * this.#timeFactor;
      if (hasSiblings && record.phase === 'up' && isSilent) record.child?.kill();
    }
    this.#schedule(Math.max(50, leaseMs / 4), () => this.#checkLeases());
  }

  #emit(kind: 'exited' | 'restarting' | 'up' | 'failed', record: NodeRecord, text: string): void {
    this.#options.onEvent({ kind, node: record.identity.name, text });
  }
}
