/** `store.ir` on real processes, with clients that retry. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { at, defined } from '../../src/base/assert.ts';
import { renderDiagnostics } from '../../src/base/diagnostic-text.ts';
import { Prng } from '../../src/base/prng.ts';
import type { Fact } from '../../src/engine/exec/value.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { withReplication } from '../../src/language/syntax/services.ts';
import { ClientConnection } from '../../src/service/client/connection.ts';
import { readNodes } from '../../src/service/measure/system-under-test.ts';
import { defaultRuntimeLimits } from '../../src/service/runtime/limits.ts';
import {
  type DeploymentOptions,
  defaultDeploymentOptions,
} from '../../src/service/runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../../src/service/runtime/supervisor/state.ts';
import { Supervisor } from '../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../src/service/wire/event-loop.ts';
import { importsBeside } from '../../src/tools/api/import-files.ts';

const clientCount = 16;
const retryMs = 500;

/** Returns the flat program of `store.ir`, replicated by the shipped log of this name. */
export function rangeStore(log: string): Program {
  const file = fileURLToPath(new URL('store.ir', import.meta.url));
  const source = withReplication({ name: file, text: readFileSync(file, 'utf8') }, { log });
  const loaded = loadProgram(source, { readImport: importsBeside(file) });
  if (loaded.kind === 'err') throw new Error(renderDiagnostics(loaded.error, source));
  return loaded.value.program;
}

/** A request of `store.ir`, on the `keys` keys from `first`. */
export interface Command {
  readonly channel: 'fill' | 'audit';
  readonly first: number;
  readonly keys: number;
  readonly text: string;
}

export function signal({ pid }: NodeView, name: NodeJS.Signals): void {
  process.kill(defined(pid, 'the node has a process'), name);
}

export class StoreCluster {
  readonly #folder = mkdtempSync(join(tmpdir(), 'compart-catch-up-'));
  readonly #supervisor: Supervisor;
  #connection: ClientConnection | null = null;
  /** By client: the receiver of the answers to its current request. */
  readonly #waiting = new Map<number, (answer: Fact, node: number) => void>();
  /** By client: the member that its last request reached. */
  readonly #members = new Map<number, number>();
  #lastId = 0;

  /** `options.entry` must be the path of the compiled `host-process.ts`. */
  constructor(program: Program, options: Partial<DeploymentOptions>) {
    this.#supervisor = new Supervisor(program, {
      ...defaultDeploymentOptions,
      clients: clientCount,
      folder: this.#folder,
      statusMs: 250,
      execArgv: [],
      ...options,
    });
  }

  async start(): Promise<void> {
    const supervisor = this.#supervisor;
    const problem = await supervisor.start();
    if (problem !== null) throw new Error(problem.message);
    this.#connection = new ClientConnection({
      topology: supervisor.topology,
      plan: supervisor.plan,
      addresses: () => supervisor.addresses,
      role: 'client',
      first: 0,
      count: clientCount,
      token: 'catch-up',
      onAnswer: (client, channel, fact, node) => {
        if (channel === 'done') this.#waiting.get(client)?.(fact, node);
      },
      limits: defaultRuntimeLimits,
      dial: supervisor.dial,
      clock: systemClock,
      prng: Prng.fromSeed(1),
      defer: setImmediate,
    });
    await this.#connection.ready();
  }

  get nodes(): readonly NodeView[] {
    return this.#supervisor.nodes;
  }

  /** Resolves once every node has reported its status again. The last one may be 250 ms old. */
  async refresh(): Promise<void> {
    await readNodes({ supervisor: this.#supervisor, directory: [] });
  }

  replica(member: number): NodeView {
    const replicas = this.nodes.filter(({ identity }) => identity.role === 'store');
    return at(replicas, member);
  }

  /**
   * Sends a command until it is answered, and returns the number in the answer. With `from`, only
   * the answer of that replica counts. Every replica answers a retry.
   */
  call(client: number, command: Command, from: number | null = null): Promise<number> {
    const { channel, first, keys, text } = command;
    const { channels, members } = this.#supervisor.topology;
    const entries = members(defined(channels.get(channel), 'a request').channel.to);
    const expected = from === null ? null : this.replica(from).identity.index;
    this.#lastId += 1;
    const id = this.#lastId;
    const send = (skipped: number): void => {
      const member = ((this.#members.get(client) ?? 0) + skipped) % entries;
      this.#members.set(client, member);
      this.#connection?.send(channel, member, [client, id, first, keys, text]);
    };
    return new Promise((resolve) => {
      const retries = setInterval(() => send(1), retryMs).unref();
      let isRepeated = false;
      this.#waiting.set(client, ([answered, count], node) => {
        if (answered !== id) return;
        if (expected !== null && node !== expected) {
          if (!isRepeated) send(0);
          isRepeated = true;
          return;
        }
        clearInterval(retries);
        resolve(Number(count));
      });
      send(0);
    });
  }

  /** Kills all processes and deletes their files. */
  remove(): void {
    this.#supervisor.killAll();
    this.#connection?.close();
    this.#connection = null;
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
