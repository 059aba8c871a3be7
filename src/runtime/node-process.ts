/**
 * The entry point of a node process. It connects a `Node` to real sockets, the disk and the clock,
 * follows the supervisor's control messages, and exits when the supervisor does.
 */

import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { defined } from '../base/assert.ts';
import { Prng } from '../base/prng.ts';
import { compileRole, defaultCompileOptions } from '../exec/compile.ts';
import type { NodeCode } from '../exec/node-code.ts';
import { type Topology, type TopologyNode, topologyOf } from '../exec/topology.ts';
import type { Program } from '../ir/program.ts';
import { factCodec } from '../wire/fact-codec.ts';
import { dialer, insecure, listenAt, systemClock } from '../wire/sockets.ts';
import { printAddress } from '../wire/stream.ts';
import type { FailureKind, FromNode, StartNode, ToNode } from './control.ts';
import { importFunctions } from './functions-file.ts';
import { folderDisk } from './log/disk.ts';
import { DurableLog, type OpenLog } from './log/durable-log.ts';
import type { EvaluatorFactory } from './node/evaluator.ts';
import { Node } from './node/node.ts';
import { Throttle } from './throttle.ts';

/** Rate limit of the diagnostic log, so that hostile peers cannot fill the disk. */
const linesPerSecond = 20;

/** The path of this module. */
export const NODE_ENTRY: string = fileURLToPath(import.meta.url);
/** The argument that makes this module run as a node. Without it, an import has no side effects. */
export const NODE_FLAG = '--compart-node';

/**
 * Replaces the compiled code. Another entry module must call this before the `start` message
 * arrives.
 */
export function overrideEvaluator(make: EvaluatorFactory): void {
  makeEvaluator = make;
}

let makeEvaluator: EvaluatorFactory | undefined;
let node: Node | null = null;
let hasStarted = false;
let windowStart = 0;
let linesInWindow = 0;

const throttle = new Throttle(systemClock, () => cpuUs() / 1000);
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

function cpuUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** The pause blocks the event loop, so that input piles up as it would at a busy process. */
function runThrottled(call: () => void): void {
  call();
  const pauseMs = throttle.charge();
  if (pauseMs > 0) Atomics.wait(neverNotified, 0, 0, pauseMs);
}

function logLine(text: string): void {
  const now = performance.now();
  if (now - windowStart > 1000) {
    windowStart = now;
    linesInWindow = 0;
  }
  linesInWindow += 1;
  if (linesInWindow > linesPerSecond) return;
  process.stderr.write(`${(now / 1000).toFixed(3).padStart(9)} s  ${text}\n`);
}

function sendToSupervisor(message: FromNode): void {
  if (process.connected) process.send?.(message);
}

/** Reports a failure to the supervisor and exits. */
function fail(why: FailureKind, message: string): void {
  logLine(`stopping: ${message}`);
  const exit = (): never => process.exit(1);
  if (!process.connected || process.send === undefined) exit();
  process.send?.({ kind: 'failed', why, message } satisfies FromNode, exit);
}

async function start(config: StartNode): Promise<void> {
  const { program } = config;
  const functions = await importFunctions(config.functionsFile);
  const topology = topologyOf(program, { clients: config.clients, functions });
  const identity = defined(topology.nodes[config.index], 'the plan has this node');
  const role = program.roles.find(({ name }) => name === identity.role);
  const code = compileRole(program, defined(role, 'the plan has the role of this node'), {
    ...defaultCompileOptions,
    limits: config.limits.exec,
    source: config.source,
    functions,
    members: topology.members,
  });
  const opened = openLog(config, topology, identity, code);
  if (typeof opened === 'string') {
    fail('log', opened);
    return;
  }
  const created = new Node({
    ...config,
    topology,
    identity,
    code,
    makeEvaluator,
    log: opened,
    clock: throttle.clock,
    dial: dialer(null),
    prng: Prng.fromSeed(config.seed),
    defer: (call) => setImmediate(runThrottled, call),
    onFatal: fail,
    onConnected: () => sendToSupervisor({ kind: 'connected' }),
    logLine,
  });
  const listener = await listenAt(config.address, insecure, (stream) => created.accept(stream));
  if (listener.kind === 'err') {
    fail('port', `${printAddress(config.address)}: ${listener.error}`);
    return;
  }
  node = created;
  const { address } = listener.value;
  logLine(`${identity.name}, incarnation ${config.incarnation}, at ${printAddress(address)}`);
  if (opened?.truncated !== undefined && opened.truncated !== null)
    logLine(`discarded a torn write: ${opened.truncated}`);
  sendToSupervisor({ kind: 'listening', address, cut: opened?.truncated ?? null });
  if (created.isConnected) sendToSupervisor({ kind: 'connected' });
  setInterval(report, config.statusMs).unref();
}

/**
 * Opens the log. Returns null if the role has no durable relation, and an error message if recovery
 * fails.
 */
function openLog(
  config: StartNode,
  topology: Topology,
  identity: TopologyNode,
  code: NodeCode,
): OpenLog | null | string {
  if (code.durable.length === 0) return null;
  const { program, limits } = config;
  const scope = { program, members: topology.members };
  const codecs = code.durable.map(({ slot }) => factCodec(columnsOf(program, code, slot), scope));
  try {
    const opened = DurableLog.open({
      disk: folderDisk(config.dataFolder),
      owner: { plan: config.plan, node: identity.name },
      codecs,
      durability: config.durability,
      bytesMax: limits.logBytesMax,
    });
    if (opened.kind === 'err') return opened.error;
    if (config.expectsData && opened.value.image === null)
      return lostDiskMessage(config.dataFolder);
    return opened.value;
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return `cannot use ${config.dataFolder}: ${reason}`;
  }
}

/**
 * A member that lost its durable state must not rejoin: an acceptor could vote for two values in
 * one slot.
 */
function lostDiskMessage(folder: string): string {
  return `${folder} is empty, so the durable state of this process is lost; restore it from a copy, or start in another folder`;
}

function columnsOf(
  program: Program,
  code: NodeCode,
  slot: number,
): Program['channels'][number]['columns'] {
  const role = program.roles.find(({ name }) => name === code.role);
  const relation = role?.relations.find(({ name }) => name === code.names[slot]);
  return defined(relation, 'durable relations are declared').columns;
}

function report(): void {
  if (node === null) return;
  const residentBytes = process.memoryUsage.rss();
  const atMs = performance.timeOrigin + performance.now();
  const status = { ...node.status(), cpuUs: cpuUs(), residentBytes, atMs };
  sendToSupervisor({ kind: 'status', status });
}

function stop(): void {
  if (node === null) process.exit(0);
  report();
  node.stop(() => {
    report();
    // Give the sockets time to send the last replies.
    setTimeout(() => process.exit(0), 20);
  });
}

function handleControlMessage(message: ToNode): void {
  switch (message.kind) {
    case 'start':
      void start(message);
      break;
    case 'peers':
      node?.setPeers(message.addresses);
      break;
    case 'go':
      if (!hasStarted) node?.start();
      hasStarted = true;
      break;
    case 'report':
      report();
      break;
    case 'throttle':
      throttle.set(message.setting);
      break;
    case 'stop':
      stop();
      break;
  }
}

if (process.argv[2] === NODE_FLAG && process.send !== undefined) {
  // By default V8 lets garbage accumulate for several hundred thousand commands, which inflates
  // resident memory. With a much smaller value, a growing log is traced again and again.
  setFlagsFromString('--heap-growing-percent=100');
  process.on('message', handleControlMessage);
  process.on('disconnect', () => process.exit(0));
  process.on('SIGTERM', stop);
  // Ctrl-C reaches the whole process group. Only the supervisor acts on it.
  process.on('SIGINT', () => undefined);
  const reportBug = (thrown: unknown): void =>
    fail('bug', thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown));
  process.on('uncaughtException', reportBug);
  process.on('unhandledRejection', reportBug);
}
