/** What `peers.ts` and `failover.ts` share: Paxos behind its gateway, and an HTTP load generator. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { defined } from '../src/base/assert.ts';
import { parsePeers } from '../src/service/wire/peers.ts';
import type { Address } from '../src/service/wire/stream.ts';

const cli = fileURLToPath(new URL('../dist/src/tools/cli/main.js', import.meta.url));
const host = '127.0.0.1';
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
  /** The ids of all its processes at their start, and that of its gateway if it has one. */
  readonly pids: readonly number[];
  readonly gateway?: number;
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

  /** Optimizes Paxos with the default settings, and returns the plan's path. */
  optimizePaxos(): string {
    const args = [cli, 'paxos.ir', '-o', 'plan.json'];
    execFileSync(process.execPath, args, { cwd: this.folder, stdio: 'ignore' });
    return join(this.folder, 'plan.json');
  }

  /** Starts `run` and `gateway` with their defaults, which include TLS and flushing to disk. */
  async startPaxos(name: string, file: string): Promise<PaxosStore> {
    const folder = join(this.folder, name);
    const peersFile = join(folder, 'peers.json');
    this.start(name, process.execPath, [cli, 'run', file, '--fixed', '--folder', folder]);
    const peers = await eventually(`${name} starts`, async () => {
      const names = this.nodesOf(name).map((node) => node.name);
      const parsed = parsePeers(readFileSync(peersFile, 'utf8'), names);
      if (parsed.kind === 'err') throw new Error(parsed.error);
      return parsed.value;
    });
    const [port = 0] = await freePorts(1);
    const token = randomUUID();
    const identity = join(folder, 'credentials', 'clients', 'gateway-0');
    const flags = ['--peers', peersFile, '--credentials', identity, '--listen', `${host}:${port}`];
    const args = [cli, 'gateway', file, ...flags];
    const gateway = this.start(`${name}-gateway`, process.execPath, args, { COMPART_TOKEN: token });
    const nodes = [...peers].flatMap(([node, { metrics }]) =>
      metrics === null ? [] : [[node, metrics] as const],
    );
    const store: Omit<PaxosStore, 'pids'> = {
      port,
      headers: { authorization: `Bearer ${token}` },
      put: (k, v) => ({ path: '/v1/put', body: JSON.stringify({ k, v }) }),
      get: (k) => ({ path: '/v1/get', body: JSON.stringify({ k }) }),
      metrics: new Map(nodes),
      gateway,
    };
    await eventually(`${name} answers`, () => post(store, store.put(0, 'first'), false));
    return { ...store, pids: [...new Set(this.nodesOf(name).map(({ pid }) => pid)), gateway] };
  }

  /** Returns the nodes of a deployment as they are now. */
  nodesOf(name: string): readonly { name: string; role: string; member: number; pid: number }[] {
    return JSON.parse(readFileSync(join(this.folder, name, 'deployment.json'), 'utf8')).nodes;
  }

  async #stop(): Promise<void> {
    // Interrupted work may start more processes in the meantime.
    while (this.#children.length > 0) {
      const running = this.#children.splice(0).filter((child) => child.kill('SIGTERM'));
      await Promise.all(running.map((child) => once(child, 'exit')));
    }
  }
}

export async function freePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, host));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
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
