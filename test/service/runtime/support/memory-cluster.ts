/**
 * A whole deployment in virtual time: real nodes on an in-memory network, each with a simulated
 * processor, and the program's closed-loop clients. Runs are deterministic.
 */

import { at, defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../../../src/engine/exec/compile.ts';
import type { EvaluatorFactory } from '../../../../src/engine/exec/evaluator.ts';
import type { NodeCode } from '../../../../src/engine/exec/node-code.ts';
import {
  type Topology,
  type TopologyNode,
  topologyOf,
} from '../../../../src/engine/exec/topology.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { roleNamed } from '../../../../src/language/ir/schema.ts';
import { ClientConnection } from '../../../../src/service/client/connection.ts';
import { LoadGenerator } from '../../../../src/service/measure/load-generator.ts';
import {
  defaultRuntimeLimits,
  type RuntimeLimits,
} from '../../../../src/service/runtime/limits.ts';
import type { NodeRunner, RunnerOptions } from '../../../../src/service/runtime/node/runner.ts';
import type { Address, Dial, Stream, StreamEvents } from '../../../../src/service/wire/stream.ts';
import { type MemoryDisk, memoryDisk } from './memory-disk.ts';
import { MemoryNetwork, TestClock } from './memory-network.ts';
import { openRunner } from './runners.ts';

export interface MemoryClusterOptions {
  readonly clients: number;
  /** The processor time that a node spends on each message that it sends or is sent by a node. */
  readonly messageMs: number;
  readonly limits?: Partial<RuntimeLimits>;
  readonly makeEvaluator?: EvaluatorFactory;
}

const stepMs = 2;

/** Runs the callbacks of one node in order, unless it is stopped or busy. */
export class MemoryProcess {
  readonly calls: (() => void)[] = [];
  /** The connections that this process accepts. */
  readonly network: MemoryNetwork = new MemoryNetwork(Prng.fromSeed(1));
  /** The connections that it has opened. */
  readonly dialed: Stream[] = [];
  readonly disk: MemoryDisk;
  readonly node: NodeRunner;
  /** Why the node has stopped for good, or null. */
  failure: string | null = null;
  isStopped = false;
  messageMs: number;
  #busyUntil = 0;

  constructor(messageMs: number, disk: MemoryDisk, make: (process: MemoryProcess) => NodeRunner) {
    this.messageMs = messageMs;
    this.disk = disk;
    this.node = make(this);
    this.network.accept = (stream) => this.queued(this.node.accept(stream, null));
  }

  queued(events: StreamEvents): StreamEvents {
    return {
      onBytes: (chunk) => this.calls.push(() => events.onBytes(chunk)),
      onClosed: () => this.calls.push(events.onClosed),
    };
  }

  /** Ends the process at once, and breaks its connections. */
  kill(): void {
    this.isStopped = true;
    this.network.accept = null;
    this.network.breakAll();
    for (const stream of this.dialed) stream.close();
  }

  run(now: number): void {
    const { counters } = this.node.status();
    while (!this.isStopped && this.#busyUntil < now + stepMs && this.calls.length > 0) {
      const before = counters.sent + counters.received;
      this.calls.shift()?.();
      const messages = counters.sent + counters.received - before;
      this.#busyUntil = Math.max(this.#busyUntil, now) + messages * this.messageMs;
    }
  }
}

export class MemoryCluster {
  readonly topology: Topology;
  readonly processes: MemoryProcess[];
  readonly load: LoadGenerator;
  readonly #clock = new TestClock();
  readonly #limits: RuntimeLimits;
  readonly #codes = new Map<string, NodeCode>();
  readonly #addresses: readonly Address[];
  readonly #makeEvaluator: EvaluatorFactory | undefined;

  constructor(
    program: Program,
    { clients, messageMs, limits, makeEvaluator }: MemoryClusterOptions,
  ) {
    this.#makeEvaluator = makeEvaluator;
    this.topology = topologyOf(program, { clients, functions: {} });
    // The in-memory disk copies a file for each write, so logs are kept short.
    this.#limits = { ...defaultRuntimeLimits, logBytesMax: 1 << 15, ...limits };
    const { nodes, members } = this.topology;
    this.processes = nodes.map(
      (identity) =>
        new MemoryProcess(messageMs, memoryDisk(), (process) => this.#nodeOf(identity, process)),
    );
    const addresses = nodes.map(({ index }): Address => ({ kind: 'tcp', host: '', port: index }));
    this.#addresses = addresses;
    for (const { node } of this.processes) node.setPeers(addresses);
    const connection = new ClientConnection({
      ...this.#shared(0),
      addresses: () => addresses,
      role: 'client',
      first: 0,
      count: clients,
      token: 'test',
      onAnswer: (client, channel, fact, node) => this.load.receive(client, channel, fact, node),
      defer: (call) => void this.#clock.after(0, call),
    });
    this.load = new LoadGenerator({
      program,
      members,
      memberOf: (node) => at(nodes, node).domain,
      clients,
      retryPolicy: { retryMs: program.workload?.retryMs ?? null, timeoutMs: Infinity },
      prng: Prng.fromSeed(1),
      now: this.#clock.now,
      send: (channel, member, fact) => connection.send(channel, member, fact),
      recorder: null,
    });
    const isStarting = ({ node }: MemoryProcess): boolean => !node.status().connected;
    while (this.processes.some(isStarting) || !connection.isReady) this.run(20);
  }

  /** Kills a node's process and starts another, by default with the same disk. */
  restart(
    name: string,
    disk: MemoryDisk = this.process(name).disk,
    options: Partial<RunnerOptions> = {},
  ): void {
    const before = this.process(name);
    const index = this.processes.indexOf(before);
    before.kill();
    const make = (process: MemoryProcess): NodeRunner =>
      this.#nodeOf(at(this.topology.nodes, index), process, options);
    this.processes[index] = new MemoryProcess(before.messageMs, disk, make);
    this.process(name).node.setPeers(this.#addresses);
  }

  process(name: string): MemoryProcess {
    const index = this.topology.nodes.findIndex((node) => node.name === name);
    return at(this.processes, index);
  }

  /** Lets `ms` of virtual time pass, and returns the number of commands answered in it. */
  run(ms: number): number {
    const before = this.load.totals.answered;
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.#clock.advance(stepMs);
      for (const process of this.processes) {
        process.network.settle();
        process.run(this.#clock.now());
      }
      if (this.#clock.now() % 20 === 0) this.load.poll();
    }
    return this.load.totals.answered - before;
  }

  #shared(seed: number) {
    const dial: Dial = (address, events, node) =>
      at(this.processes, address.kind === 'tcp' ? address.port : -1).network.dial(
        address,
        events,
        node,
      );
    const { topology } = this;
    const prng = Prng.fromSeed(seed);
    return { topology, plan: 'plan', limits: this.#limits, clock: this.#clock, dial, prng };
  }

  #codeOf(name: string): NodeCode {
    const { program, members } = this.topology;
    const role = defined(roleNamed(program, name), 'a role');
    const options = { ...defaultCompileOptions, members, limits: this.#limits.exec };
    const code = this.#codes.get(name) ?? compileRole(program, role, options);
    this.#codes.set(name, code);
    return code;
  }

  #nodeOf(
    identity: TopologyNode,
    process: MemoryProcess,
    options: Partial<RunnerOptions> = {},
  ): NodeRunner {
    const shared = this.#shared(identity.index);
    return openRunner({
      ...shared,
      ...options,
      identity,
      makeEvaluator: this.#makeEvaluator,
      code: this.#codeOf(identity.role),
      disk: process.disk,
      durability: 'none',
      wallClockMs: this.#clock.now,
      clock: {
        now: this.#clock.now,
        after: (delayMs, call) => {
          let isCancelled = false;
          this.#clock.after(delayMs, () => process.calls.push(() => isCancelled || call()));
          return () => {
            isCancelled = true;
          };
        },
      },
      dial: (address, events, node) => {
        const onOpen = (): void => void process.calls.push(events.onOpen);
        const stream = shared.dial(address, { onOpen, ...process.queued(events) }, node);
        process.dialed.push(stream);
        return stream;
      },
      defer: (call) => void process.calls.push(call),
      onFailed: (_, message) => {
        process.failure = message;
      },
    });
  }
}
