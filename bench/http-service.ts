/** What `peers.ts` and `failover.ts` share: Paxos over HTTP, and a load generator. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { defined } from '../src/base/assert.ts';
import { parsePeers } from '../src/service/wire/peers.ts';
import type { Address } from '../src/service/wire/stream.ts';
import { freePort } from '../test/support/ports.ts';

const cli = fileURLToPath(new URL('../dist/src/tools/cli/main.js', import.meta.url));
const host = '127.0.0.1';
const dataFolder = 'data';
const startMs = 90_000;

export interface Post {
  readonly path: string;
  readonly body: string;
}

/** A key-value store that takes puts and gets over HTTP. */
export interface HttpStore {
  readonly port: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly put: (key: number, value: string) => Post;
  readonly get: (key: number) => Post;
  /** The processes that were started for it. They may have children. */
  readonly pids: readonly number[];
}

export interface PaxosStore extends HttpStore {
  /** Where each node serves `/metrics`, by name. */
  readonly metrics: ReadonlyMap<string, Address>;
}

/** The temporary folder and the processes of one run. */
export class Lab {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'compart-http-'));
  readonly #children: ChildProcess[] = [];

  /** Runs `work`, and then stops all processes. The folder with their logs is kept if it fails. */
  static async run(work: (lab: Lab) => Promise<void>): Promise<void> {
    const lab = new Lab();
    // An interrupt fails the run, so that the caller cleans up too.
    const interrupts = ['SIGINT', 'SIGTERM'].map(async (signal) => {
      await once(process, signal);
      throw new Error(`interrupted by ${signal}`);
    });
    try {
      await Promise.race([work(lab), ...interrupts]);
    } catch (thrown) {
      throw new Error(`the run failed; its logs are in ${lab.folder}`, { cause: thrown });
    } finally {
      await lab.#stop();
    }
    rmSync(lab.folder, { recursive: true });
  }

  /** Starts a process, and returns its id. */
  start(name: string, command: string, args: readonly string[], env: object = {}): number {
    const log = openSync(join(this.folder, `${name}.log`), 'w');
    const options = { cwd: this.folder, env: { ...process.env, ...env } };
    const child = spawn(command, args, { ...options, stdio: ['ignore', log, log] });
    this.#children.push(child);
    return defined(child.pid, `${command} starts`);
  }

  /** Optimizes Paxos for this many machines, and returns the plan's path. */
  optimizePaxos(machines: number): string {
    const args = [cli, 'paxos.ir', `--machines=${machines}`, '--out=plan.json'];
    execFileSync(process.execPath, args, { cwd: this.folder, stdio: 'ignore' });
    return join(this.folder, 'plan.json');
  }

  /** Starts `run` with its defaults, which include TLS, sessions and flushing to disk. */
  async serve(file: string, ...flags: readonly string[]): Promise<HttpStore> {
    const port = await freePort();
    const token = randomUUID();
    const args = [cli, 'run', file, `--folder=${dataFolder}`, `--http=${port}`, ...flags];
    const store: HttpStore = {
      port,
      headers: { authorization: `Bearer ${token}` },
      put: (k, v) => ({ path: '/v1/put', body: JSON.stringify({ k, v }) }),
      get: (k) => ({ path: '/v1/get', body: JSON.stringify({ k }) }),
      pids: [this.start('run', process.execPath, args, { COMPART_TOKEN: token })],
    };
    await eventually(`${file} answers`, () => post(store, store.put(0, 'first'), false));
    return store;
  }

  /** Starts a fixed deployment, whose nodes can be watched and killed. */
  async startPaxos(file: string): Promise<PaxosStore> {
    const store = await this.serve(file, '--fixed');
    const names = this.nodes().map((node) => node.name);
    const peers = parsePeers(this.#read('peers.json'), names);
    if (peers.kind === 'err') throw new Error(peers.error);
    const nodes = [...peers.value].flatMap(([node, { metrics }]) =>
      metrics === null ? [] : [[node, metrics] as const],
    );
    return { ...store, metrics: new Map(nodes) };
  }

  /** Returns the nodes of that deployment as they are now. */
  nodes(): readonly { name: string; role: string; member: number; pid: number }[] {
    return JSON.parse(this.#read('deployment.json')).nodes;
  }

  #read(file: string): string {
    return readFileSync(join(this.folder, dataFolder, file), 'utf8');
  }

  async #stop(): Promise<void> {
    // Interrupted work may start more processes in the meantime.
    while (this.#children.length > 0) {
      const running = this.#children.splice(0).filter((child) => child.kill('SIGTERM'));
      await Promise.all(running.map((child) => once(child, 'exit')));
    }
  }
}

/** Repeats `attempt` until it succeeds, and throws if it has not done so in time. */
export async function eventually<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + startMs;
  for (;;) {
    try {
      return await attempt();
    } catch (cause) {
      if (performance.now() > deadline) throw new Error(`gave up waiting until ${what}`, { cause });
    }
    await sleep(250);
  }
}

/** Sends one request, and returns the response's body. Rejects unless its status is 200. */
export function post(
  { port, headers }: Pick<HttpStore, 'port' | 'headers'>,
  { path, body }: Post,
  agent: Agent | false,
): Promise<string> {
  const all = { ...headers, 'content-type': 'application/json' };
  return new Promise((resolve, reject) => {
    const sent = request({ host, port, path, method: 'POST', headers: all, agent }, (response) => {
      let text = '';
      response.on('data', (chunk) => {
        text += chunk;
      });
      response.on('error', reject);
      response.on('end', () =>
        response.statusCode === 200 ? resolve(text) : reject(new Error(text)),
      );
    });
    sent.on('error', reject).end(body);
  });
}

export interface HttpLoad {
  readonly clients: number;
  readonly bytes: number;
  readonly seconds: number;
  /** True if every second command is a get, and false if all are puts. */
  readonly hasGets?: boolean;
}

export interface Answers {
  /** The time of each answer, on the clock of `performance.now`. */
  readonly answeredAt: readonly number[];
  readonly latenciesMs: readonly number[];
  /** The number of failed requests. */
  readonly failed: number;
}

/** Runs closed-loop clients on 100 keys, each over a connection of its own. */
export async function loadFor(
  store: HttpStore,
  { clients, bytes, seconds, hasGets = false }: HttpLoad,
): Promise<Answers> {
  const agent = new Agent({ keepAlive: true });
  const end = performance.now() + 1000 * seconds;
  const answeredAt: number[] = [];
  const latenciesMs: number[] = [];
  let [sent, failed] = [0, 0];
  const client = async (): Promise<void> => {
    while (performance.now() < end) {
      sent += 1;
      const key = Math.floor(sent / 2) % 100;
      const isGet = hasGets && sent % 2 === 0;
      const command = isGet ? store.get(key) : store.put(key, String(sent).padStart(bytes, 'v'));
      const began = performance.now();
      try {
        await post(store, command, agent);
        answeredAt.push(performance.now());
        latenciesMs.push(performance.now() - began);
      } catch {
        failed += 1;
        await sleep(10);
      }
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  agent.destroy();
  return { answeredAt, latenciesMs, failed };
}
