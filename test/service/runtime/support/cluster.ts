/** A deployment on real processes for tests, with clients that retry until they get a reply. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '../../../../src/base/prng.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { ClientConnection, type ClientOptions } from '../../../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../../../../src/service/runtime/supervisor/state.ts';
import { Supervisor } from '../../../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';

export class TestCluster {
  readonly supervisor: Supervisor;
  readonly folder: string = mkdtempSync(join(tmpdir(), 'compart-run-'));
  readonly events: string[] = [];
  #clients: ClientConnection | null = null;
  readonly #answers = new Map<string, Fact>();
  #wake: () => void = () => undefined;

  constructor(program: Program, entry: string, options: Partial<DeploymentOptions> = {}) {
    this.supervisor = new Supervisor(program, {
      ...defaultDeploymentOptions,
      restart: { ...defaultDeploymentOptions.restart, backoffMs: 20 },
      clients: 16,
      folder: this.folder,
      entry,
      execArgv: [],
      onEvent: ({ kind, node, text }) => {
        this.events.push(`${node} ${kind}: ${text}`);
        this.#wake();
      },
      ...options,
    });
  }

  async start(): Promise<void> {
    const problem = await this.supervisor.start();
    if (problem !== null) throw new Error(problem.message);
    this.#clients = this.connect(0, 16, (client, channel, fact) => {
      this.#answers.set(`${channel} ${client} ${fact[0]}`, fact);
      this.#wake();
    });
    await this.#clients.ready();
  }

  /** Connects `count` clients from the id `first`. The caller closes the connection. */
  connect(first: number, count: number, onAnswer: ClientOptions['onAnswer']): ClientConnection {
    const { topology, plan } = this.supervisor;
    return new ClientConnection({
      topology,
      plan,
      addresses: () => this.supervisor.addresses,
      role: 'client',
      first,
      count,
      token: `test ${first}`,
      onAnswer,
      limits: defaultRuntimeLimits,
      dial: this.supervisor.dial,
      clock: systemClock,
      prng: Prng.fromSeed(1),
      defer: setImmediate,
    });
  }

  /** Sends the request to the members round-robin until the reply with its id arrives. */
  async request(
    message: { readonly channel: string; readonly fact: Fact; readonly members: number },
    answer: { readonly channel: string; readonly client: number; readonly id: number },
  ): Promise<Fact> {
    const key = `${answer.channel} ${answer.client} ${answer.id}`;
    for (let attempt = 0; ; attempt++) {
      this.#clients?.send(message.channel, attempt % message.members, message.fact);
      await this.#waitForChange(300);
      for (let waits = 0; waits < 5 && !this.#answers.has(key); waits++)
        await this.#waitForChange(60);
      const found = this.#answers.get(key);
      if (found !== undefined) return found;
    }
  }

  /** Waits until the condition holds. Only the test's timeout bounds the wait. */
  async until(condition: (nodes: readonly NodeView[]) => boolean): Promise<void> {
    while (!condition(this.supervisor.nodes)) await this.#waitForChange(30);
  }

  pidOf(name: string): number {
    return this.supervisor.nodes.find(({ identity }) => identity.name === name)?.pid ?? -1;
  }

  /**
   * Stops the deployment. Returns the nodes that had to be killed, and the pids that were running.
   */
  async stop(): Promise<{ readonly killed: readonly string[]; readonly pids: readonly number[] }> {
    const pids = this.supervisor.nodes.flatMap(({ pid }) => (pid === null ? [] : [pid]));
    this.#clients?.close();
    const killed = await this.supervisor.stop();
    return { killed, pids };
  }

  remove(): void {
    this.supervisor.killAll();
    this.#clients?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #waitForChange(atMostMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const cancel = systemClock.after(atMostMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
