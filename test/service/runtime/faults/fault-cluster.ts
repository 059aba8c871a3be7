/**
 * A replicated store on real processes, with an optional faulty network and clients that check
 * every reply.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '../../../../src/base/prng.ts';
import { checkLinearizable } from '../../../../src/engine/verify/history/linearizability.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../../../../src/service/runtime/supervisor/state.ts';
import { Supervisor } from '../../../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { CLIENTS, FaultNetwork } from './fault-network.ts';
import { StoreAudit } from './store-audit.ts';

export interface FaultClusterOptions {
  readonly program: Program;
  /** Path of the entry module of the processes. */
  readonly entry: string;
  readonly seed: number;
  readonly clients: number;
  /** True to route all traffic through fault-injecting relays. */
  readonly network: boolean;
  readonly deployment: Partial<DeploymentOptions>;
}

export class FaultCluster {
  readonly folder: string;
  readonly events: string[] = [];
  readonly audit: StoreAudit;
  readonly #options: FaultClusterOptions;
  #supervisor: Supervisor;
  #network: FaultNetwork | null = null;
  #isRemoved = false;

  constructor(options: FaultClusterOptions) {
    this.#options = options;
    this.folder = options.deployment.folder ?? mkdtempSync(join(tmpdir(), 'compart-faults-'));
    this.#supervisor = this.#newSupervisor();
    const { topology, plan } = this.#supervisor;
    this.audit = new StoreAudit({
      topology,
      plan,
      addresses: () => {
        const { addresses } = this.supervisor;
        return this.#network?.seenBy(CLIENTS, addresses) ?? addresses;
      },
      dial: (...target) => this.supervisor.dial(...target),
      first: 0,
      count: options.clients,
      seed: options.seed,
      shareEvery: 5,
      retryMs: 300,
      token: `audit ${options.seed}`,
    });
  }

  get supervisor(): Supervisor {
    return this.#supervisor;
  }

  get network(): FaultNetwork {
    if (this.#network === null) throw new Error('this cluster has no relays');
    return this.#network;
  }

  async start(): Promise<void> {
    const { network, seed } = this.#options;
    if (network) {
      this.#network = await FaultNetwork.open(this.supervisor.topology, Prng.fromSeed(seed + 1));
    }
    const problem = await this.supervisor.start();
    if (problem !== null) throw new Error(problem.message);
    await this.audit.start();
  }

  /** Restarts the whole deployment from its disks. The clients keep running. */
  async restartAll(): Promise<void> {
    await this.#supervisor.stop();
    this.#supervisor = this.#newSupervisor();
    const problem = await this.#supervisor.start();
    if (problem !== null) throw new Error(problem.message);
  }

  #newSupervisor(): Supervisor {
    const { program, seed, entry, deployment } = this.#options;
    return new Supervisor(program, {
      ...defaultDeploymentOptions,
      restart: { ...defaultDeploymentOptions.restart, backoffMs: 20, backoffMaxMs: 200 },
      clients: Math.max(64, this.#options.clients),
      statusMs: 100,
      folder: this.folder,
      entry,
      execArgv: [],
      seed,
      // The relays must see the frames.
      isSecure: !this.#options.network,
      onEvent: ({ kind, node, text }) => this.events.push(`${node} ${kind}: ${text}`),
      seenBy: (index, addresses) => this.#network?.seenBy(index, addresses) ?? addresses,
      ...deployment,
    });
  }

  get nodes(): readonly NodeView[] {
    return this.supervisor.nodes;
  }

  node(name: string): NodeView {
    const found = this.nodes.find(({ identity }) => identity.name === name);
    if (found === undefined) throw new Error(`no node ${name}`);
    return found;
  }

  /** Returns the node indexes for these member names (such as `acceptor:0`) or node names. */
  indexes(...names: readonly string[]): readonly number[] {
    const { domains } = this.supervisor.topology;
    return names.flatMap((name) => {
      const domain = domains.find(({ role, member }) => `${role}:${member}` === name);
      return domain?.nodes ?? [this.node(name).identity.index];
    });
  }

  signal(name: string, signal: NodeJS.Signals): void {
    const { pid } = this.node(name);
    if (pid !== null) process.kill(pid, signal);
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      // A pending wait would keep the test process alive.
      if (this.#isRemoved) throw new Error('the cluster was removed');
      await pause(10);
    }
  }

  get isHealthy(): boolean {
    return this.nodes.every(
      ({ phase, status }) =>
        phase === 'up' && status?.connected === true && status.waitsFor === null,
    );
  }

  /**
   * Waits until every client has received a reply to a request issued after this call. Returns the
   * wait in milliseconds.
   */
  async progress(): Promise<number> {
    const began = systemClock.now();
    const before = this.audit.acknowledged;
    const enough = (): boolean =>
      this.audit.acknowledged >= before + 2 * this.#options.clients &&
      this.audit.answeredSince(began);
    await this.until(enough);
    return systemClock.now() - began;
  }

  /** Waits for all replies, stops the deployment, and returns the violations found. */
  async finish(): Promise<readonly string[]> {
    this.audit.finish();
    await this.until(() => this.audit.isDone);
    const { killed } = await this.stop();
    return [...this.violations(), ...killed.map((name) => `${name} had to be killed`)];
  }

  async stop(): Promise<{ readonly killed: readonly string[]; readonly pids: readonly number[] }> {
    const pids = this.nodes.flatMap(({ pid }) => (pid === null ? [] : [pid]));
    this.audit.close();
    const killed = await this.supervisor.stop();
    this.#network?.close();
    return { killed, pids };
  }

  /** Returns the safety violations in the replies so far. */
  violations(): readonly string[] {
    const { lost, doubled, divergent } = this.audit;
    const checked = checkLinearizable(this.audit.operations());
    return [
      ...lost.map((text) => `lost: ${text}`),
      ...doubled.map((text) => `doubled: ${text}`),
      ...divergent.map((text) => `divergent: ${text}`),
      ...(checked.kind === 'linearizable' ? [] : [`history: ${JSON.stringify(checked)}`]),
    ];
  }

  remove(): void {
    this.#isRemoved = true;
    this.supervisor.killAll();
    this.audit.close();
    this.#network?.close();
    if (this.#options.deployment.folder === undefined) {
      rmSync(this.folder, { recursive: true, force: true });
    }
  }
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => void systemClock.after(ms, resolve));
}
