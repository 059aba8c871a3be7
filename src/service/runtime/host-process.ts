/**
 * A host: one process that serves any nodes of any groups (ADR 67). Under `optimize run` this is its
 * entry point. It gets the nodes from the supervisor, reports to it, and exits when it disconnects. A
 * thread of `node-thread.ts` runs this module too, and its host stands in for the supervisor.
 */

import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { defer, systemClock } from '../wire/event-loop.ts';
import { LocalNetwork } from '../wire/local-network.ts';
import { type SocketHandle, wallClockMs } from '../wire/sockets.ts';
import { type BridgeMessage, ThreadBridge } from '../wire/thread-bridge.ts';
import {
  CHILD_FLAG,
  type FromHost,
  type FromNode,
  type NodeCommand,
  type Sidecar,
  type SidecarEnvironment,
  type StartNode,
  type StartSidecar,
  type ToHost,
} from './control.ts';
import { type Logger, newLogger } from './logger.ts';
import { cpuUs } from './metrics.ts';
import { NodeThread } from './node-thread.ts';
import { newCallCounter } from './runaway-calls.ts';
import {
  type NodeFailure,
  type NodeSettings,
  type ServedNode,
  serveNode,
  v8Flags,
} from './serve-node.ts';
import { shrinkHeap } from './shrink-heap.ts';
import { Throttle } from './throttle.ts';

/** The path of this module. */
export const HOST_ENTRY: string = fileURLToPath(import.meta.url);

/** After this time, a host has usually loaded its nodes. */
const startMs = 8_000;

let hasStarted = false;
/** Gets the reports of a host whose supervisor runs in the same process. */
let ownSupervisor: ((message: FromHost) => void) | null = null;

/** By the number that the supervisor has given them. */
const nodes = new Map<number, HostedNode>();
const threads = new Map<number, NodeThread>();
const sidecars = new Map<number, Promise<Sidecar>>();
const network = new LocalNetwork();
const throttle = new Throttle(systemClock, () => cpuUs() / 1000);
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

/** The pause blocks the event loop, so that input piles up as it would at a busy process. */
function runThrottled(call: () => void): void {
  call();
  const pauseMs = throttle.charge();
  if (pauseMs > 0) Atomics.wait(neverNotified, 0, 0, pauseMs);
}

/** Resolves once the message has left, or cannot leave. */
function sendToSupervisor(message: FromHost<unknown>): Promise<unknown> {
  if (ownSupervisor !== null) return Promise.resolve(ownSupervisor(message as FromHost));
  if (parentPort !== null) return Promise.resolve(parentPort.postMessage(message));
  return new Promise((resolve) => process.send?.(message, resolve));
}

function readUsage() {
  return { cpuUs: cpuUs(), residentBytes: process.memoryUsage.rss(), atMs: wallClockMs() };
}

/**
 * Replaces the program and the generated code by the equal ones of other nodes. A program takes megabytes,
 * and V8 needs a CPU second to optimize each copy of a replica's code.
 */
function withSharedCode(settings: NodeSettings): NodeSettings {
  const others = Array.from(nodes.values(), (node) => node.settings);
  const { program } = others.find(({ texts }) => texts.ir === settings.texts.ir) ?? settings;
  const { sources } =
    others.find((other) => isDeepStrictEqual(other.sources, settings.sources)) ?? settings;
  return { ...settings, program, sources };
}

/** A node that fails or stops leaves the host, and the other nodes go on. */
class HostedNode {
  readonly settings: NodeSettings;
  readonly #id: number;
  readonly #logger: Logger;
  readonly #started: Promise<void>;
  #served: ServedNode | null = null;
  #stopped: Promise<void> | null = null;

  constructor(id: number, { label, settings }: StartNode) {
    this.settings = withSharedCode(settings);
    this.#id = id;
    this.#logger = newLogger(label, systemClock);
    this.#started = this.#start();
  }

  handle(message: NodeCommand): void {
    switch (message.kind) {
      case 'peers':
        this.#served?.runner.setPeers(message.addresses);
        break;
      case 'report':
        this.report();
        break;
      case 'metrics':
        void this.#served?.registry
          .getMetricsAsJSON()
          .then((metrics) => this.#send({ kind: 'metrics', metrics }));
        break;
      case 'throttle':
        throttle.set(message.setting);
        break;
      case 'stop':
        void this.#leave();
        break;
    }
  }

  report(usage = readUsage()): void {
    if (this.#served === null) return;
    void this.#send({ kind: 'status', status: { ...this.#served.runner.status(), ...usage } });
  }

  reportFailure(failure: NodeFailure): Promise<unknown> {
    this.#logger.error({ kind: failure.kind }, failure.message);
    return this.#send({ kind: 'failed', failure });
  }

  /** Resolves once the node has finished its pending work, and has released its folder and ports. */
  stop(): Promise<void> {
    this.#stopped ??= this.#started.then(async () => {
      await this.#served?.stop();
      this.report();
    });
    return this.#stopped;
  }

  async #start(): Promise<void> {
    const fail = (failure: NodeFailure): void =>
      void this.reportFailure(failure).then(() => this.#leave());
    const served = await serveNode(this.settings, {
      clock: throttle.clock,
      logger: this.#logger,
      network,
      defer: (call) => defer(() => runThrottled(call)),
      onChange: () => this.report(),
      onFailed: fail,
      watch: { calls: workerData ?? newCallCounter(), abort: () => process.exit(1) },
    });
    if (served.kind === 'err') return fail(served.error);
    this.#served = served.value;
    const { address, metricsAddress, runner } = served.value;
    this.report();
    void this.#send({ kind: 'listening', address, metricsAddress, cut: runner.truncated });
  }

  async #leave(): Promise<void> {
    await this.stop();
    if (nodes.delete(this.#id)) await sendToSupervisor({ node: this.#id, message: null });
  }

  #send(message: FromNode): Promise<unknown> {
    return sendToSupervisor({ node: this.#id, message });
  }
}

function handleControlMessage({ node, message }: ToHost, sent?: unknown): void {
  const socket = sent as SocketHandle;
  if (message.kind === 'start' && !hasStarted) {
    hasStarted = true;
    startReports(message);
    setTimeout(optimizeSooner, startMs).unref();
  }
  const sidecar = sidecars.get(node);
  if (message.kind === 'shrink') {
    shrinkHeap();
    for (const thread of threads.values()) thread.handle(message);
  } else if (message.kind === 'sidecar') sidecars.set(node, loadSidecar(node, message, socket));
  else if (sidecar !== undefined)
    void (message.kind === 'stop'
      ? stopSidecar(node)
      : sidecar.then(({ handle }) => handle(message, socket)));
  else if (message.kind !== 'start') (nodes.get(node) ?? threads.get(node))?.handle(message);
  else if (message.needsThread && parentPort === null) void runInThread(node, message);
  else nodes.set(node, new HostedNode(node, message));
}

async function loadSidecar(
  node: number,
  start: StartSidecar,
  listener: SocketHandle,
): Promise<Sidecar> {
  const send = (message: unknown): void => void sendToSupervisor({ node, message });
  const environment: SidecarEnvironment = { network, listener, send };
  return (await import(start.module)).startSidecar(start.settings, environment);
}

async function stopSidecar(node: number): Promise<void> {
  await (await sidecars.get(node))?.stop();
  if (sidecars.delete(node)) await sendToSupervisor({ node, message: null });
}

async function runInThread(node: number, message: StartNode): Promise<void> {
  const owner = { entry: HOST_ENTRY, network, onMessage: sendToSupervisor };
  const thread = new NodeThread(owner, node, message);
  threads.set(node, thread);
  await thread.ended;
  threads.delete(node);
  await sendToSupervisor({ node, message: null });
}

/** One timer serves all nodes, because waking up is most of what an idle host costs. */
function startReports({ statusMs }: StartNode): void {
  setInterval(() => {
    const usage = readUsage();
    for (const node of nodes.values()) node.report(usage);
  }, statusMs).unref();
}

/**
 * Code that runs once for each batch would stay unoptimized for minutes. Set at once, the flag adds a
 * quarter to the CPU time of a start. Later versions of V8 have a middle tier, and lack it.
 */
function optimizeSooner(): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString('--interrupt-budget=12000');
}

async function stopAndExit(): Promise<void> {
  // The last requests of a gateway need the nodes.
  await Promise.all(Array.from(sidecars.values(), async (sidecar) => (await sidecar).stop()));
  await Promise.all([...nodes.values(), ...threads.values()].map((node) => node.stop()));
  process.exit(0);
}

/** Nothing tells which node has thrown, so the host fails as a whole. */
async function reportBug(thrown: unknown): Promise<void> {
  const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
  const failure = { kind: 'bug', message } as const;
  await Promise.all(Array.from(nodes.values(), (node) => node.reportFailure(failure)));
  process.exit(1);
}

function listenToProcess(): void {
  process.on('uncaughtException', reportBug);
  process.on('unhandledRejection', reportBug);
}

function serveAsThread(host: MessagePort): void {
  const post = (message: BridgeMessage): void => host.postMessage(message);
  const bridge = new ThreadBridge({ network, clock: systemClock, post, side: 1 });
  listenToProcess();
  host.on('message', (sent: ToHost | BridgeMessage) =>
    'bridge' in sent ? bridge.handle(sent) : handleControlMessage(sent),
  );
}

export interface OwnHost {
  readonly send: (message: ToHost) => void;
  readonly network: LocalNetwork;
}

/** Makes this process a host, whose supervisor is the caller. */
export function becomeHost(onMessage: (message: FromHost) => void): OwnHost {
  ownSupervisor = onMessage;
  setFlagsFromString(v8Flags);
  return { send: handleControlMessage, network };
}

if (parentPort !== null && workerData instanceof Int32Array) serveAsThread(parentPort);
else if (process.argv[2] === CHILD_FLAG && process.send !== undefined) {
  setFlagsFromString(v8Flags);
  listenToProcess();
  process.on('message', handleControlMessage);
  process.on('disconnect', () => process.exit(0));
  process.on('SIGTERM', stopAndExit);
  // Ctrl-C reaches the whole process group. Only the supervisor acts on it.
  process.on('SIGINT', () => undefined);
}
