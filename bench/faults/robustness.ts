/**
 * Measures what a plan could lose against its original: start-up and idle cost, goodput under
 * overload from a cold start, and the outage while one process is stopped.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { at } from '../../src/base/assert.ts';
import { Prng } from '../../src/base/prng.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { ClientConnection } from '../../src/service/client/connection.ts';
import { LoadGenerator } from '../../src/service/measure/load-generator.ts';
import type { ProcessStatus } from '../../src/service/runtime/control.ts';
import { defaultDeploymentOptions } from '../../src/service/runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../src/service/wire/event-loop.ts';
import { pause } from '../../test/service/runtime/faults/fault-cluster.ts';
import { readSource } from '../shipped.ts';

/** This many closed-loop clients saturate a deployment that shares a few cores. */
const peakClients = 1024;
const overloadClients = 10 * peakClients;
const outageClients = 64;
const stopMs = 3000;

/**
 * Runs a program or a plan's JSON file with the built runtime. Returns the figures by label. `only`
 * names one experiment, or is empty for all.
 */
export async function robustness(file: string, only: string): Promise<ReadonlyMap<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'compart-robustness-'));
  const supervisor = new Supervisor(programIn(file), {
    ...defaultDeploymentOptions,
    clients: overloadClients,
    folder,
    entry: 'dist/src/service/runtime/host-process.js',
    execArgv: [],
  });
  const run = new Run(supervisor);
  try {
    await run.start();
    for (const experiment of ['overload', 'outages', 'idle'] as const) {
      if (only === '' || only === experiment) await run[experiment]();
    }
    return run.figures;
  } finally {
    run.close();
    await supervisor.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function programIn(name: string): Program {
  const contents = readSource(name).text;
  const text = name.endsWith('.json') ? (JSON.parse(contents) as { ir: string }).ir : contents;
  const loaded = loadProgram({ name, text });
  if (loaded.kind === 'err') throw new Error(`${name}: ${loaded.error[0]?.message}`);
  return loaded.value.program;
}

class Run {
  readonly figures = new Map<string, string>();
  readonly #supervisor: Supervisor;
  readonly #load: LoadGenerator;
  readonly #poller: NodeJS.Timeout;
  #connection: ClientConnection | null = null;
  #answeredAt = 0;
  #longestGapMs = 0;

  constructor(supervisor: Supervisor) {
    const { program, members, nodes } = supervisor.topology;
    this.#supervisor = supervisor;
    this.#load = new LoadGenerator({
      program,
      members,
      memberOf: (node) => at(nodes, node).domain,
      clients: overloadClients,
      retryPolicy: { retryMs: program.workload?.retryMs ?? null, timeoutMs: Infinity },
      prng: Prng.fromSeed(1),
      now: systemClock.now,
      send: (channel, member, fact) => this.#connection?.send(channel, member, fact) === true,
      recorder: null,
    });
    this.#poller = setInterval(() => this.#load.poll(), 20);
  }

  async start(): Promise<void> {
    const supervisor = this.#supervisor;
    const before = process.cpuUsage();
    const problem = await supervisor.start();
    if (problem !== null) throw new Error(problem.message);
    const { user, system } = process.cpuUsage(before);
    const cpuUs = user + system + total(await this.#statuses(), 'cpuUs');
    this.figures.set('processes', `${supervisor.nodes.length}`);
    this.figures.set('start-up CPU', `${(cpuUs / 1e6).toFixed(1)} s`);
    this.#connection = new ClientConnection({
      topology: supervisor.topology,
      plan: supervisor.plan,
      addresses: () => supervisor.addresses,
      role: 'client',
      first: 0,
      count: overloadClients,
      token: 'robustness',
      onAnswer: (client, channel, fact, node) => {
        const { answered } = this.#load.totals;
        this.#load.receive(client, channel, fact, node);
        if (this.#load.totals.answered > answered) this.#endGap();
      },
      limits: defaultDeploymentOptions.limits,
      dial: supervisor.dial,
      clock: systemClock,
      prng: Prng.fromSeed(1),
      defer: setImmediate,
    });
    await this.#connection.ready();
  }

  /** The overload comes first, so that it meets code that V8 has not optimized. */
  async overload(): Promise<void> {
    this.#load.start({ kind: 'closed', clients: overloadClients, commands: null });
    await this.#goodput(`${overloadClients} clients, first 10 s`, 10_000);
    await this.#goodput(`${overloadClients} clients, next 10 s`, 10_000);
    const bytes = total(await this.#statuses(), 'residentBytes');
    this.figures.set('memory after the overload', `${(bytes / 2 ** 20).toFixed(0)} MB`);
    await this.#settleAt(peakClients);
    await this.#goodput(`${peakClients} clients`, 4000);
    this.#load.start({ kind: 'closed', clients: overloadClients, commands: null });
    await this.#goodput(`${overloadClients} clients again`, 4000);
  }

  /** Stops the process of each role that sends the most, which belongs to the leader if any. */
  async outages(): Promise<void> {
    await this.#settleAt(outageClients);
    await this.#goodput(`${outageClients} clients`, 4000);
    const { nodes } = this.#supervisor;
    for (const role of new Set(nodes.map(({ identity }) => identity.role))) {
      const before = await this.#statuses();
      await pause(700);
      const after = await this.#statuses();
      const sent = (index: number): number =>
        at(after, index).counters.sent - at(before, index).counters.sent;
      const pid = this.#supervisor.nodes
        .filter(({ identity }) => identity.role === role)
        .sort((a, b) => sent(b.identity.index) - sent(a.identity.index))[0]?.pid;
      if (pid === undefined || pid === null) throw new Error(`${role} is down`);
      this.#longestGapMs = 0;
      process.kill(pid, 'SIGSTOP');
      await pause(stopMs);
      this.#endGap();
      this.figures.set(`outage, ${role} stopped`, `${(this.#longestGapMs / 1000).toFixed(1)} s`);
      process.kill(pid, 'SIGCONT');
      await pause(700);
    }
  }

  async idle(): Promise<void> {
    await this.#settleAt(0);
    await pause(2000);
    const before = await this.#statuses();
    await pause(4000);
    const after = await this.#statuses();
    const ms = (total(after, 'atMs') - total(before, 'atMs')) / after.length;
    const cores = (total(after, 'cpuUs') - total(before, 'cpuUs')) / 1000 / ms;
    this.figures.set('idle cores', cores.toFixed(2));
  }

  close(): void {
    clearInterval(this.#poller);
    this.#connection?.close();
  }

  #endGap(): void {
    const now = systemClock.now();
    this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#answeredAt);
    this.#answeredAt = now;
  }

  /** Lowers the load, and waits for the surplus clients' last commands, for at most 10 s. */
  async #settleAt(clients: number): Promise<void> {
    this.#load.start({ kind: 'closed', clients, commands: null });
    for (let waits = 0; waits < 100 && this.#load.read().open > clients; waits++) await pause(100);
  }

  async #goodput(label: string, ms: number): Promise<void> {
    const [before, began] = [this.#load.totals.answered, systemClock.now()];
    await pause(ms);
    const perSecond = (1000 * (this.#load.totals.answered - before)) / (systemClock.now() - began);
    this.figures.set(label, `${perSecond.toFixed(0)}/s`);
  }

  /** Returns a fresh status report of every process. */
  async #statuses(): Promise<readonly ProcessStatus[]> {
    const old = this.#supervisor.nodes.map(({ status }) => status);
    this.#supervisor.requestStatus();
    for (;;) {
      await pause(10);
      const { nodes, failures } = this.#supervisor;
      if (failures.length > 0) throw new Error(at(failures, 0).message);
      const fresh = nodes.flatMap(({ status }, index) =>
        status === old[index] ? [] : (status ?? []),
      );
      if (fresh.length === nodes.length) return fresh;
    }
  }
}

function total(
  statuses: readonly ProcessStatus[],
  field: 'cpuUs' | 'residentBytes' | 'atMs',
): number {
  return statuses.reduce((sum, status) => sum + status[field], 0);
}
