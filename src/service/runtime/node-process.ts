/**
 * The entry point of a process of `optimize run`. It serves the same node as `optimize node`, but
 * gets its settings from the supervisor, reports to it, and exits when it does.
 */

import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { defined } from '../../base/assert.ts';
import type { RoleSource } from '../../engine/exec/codegen/compile-kernel.ts';
import { roleSource } from '../../engine/exec/compile.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { systemClock, wallClockMs } from '../wire/sockets.ts';
import type { FromNode, StartNode, ToNode } from './control.ts';
import { type Logger, newLogger } from './logger.ts';
import { cpuUs } from './metrics.ts';
import { type NodeFailure, type ServedNode, serveNode, v8Flags } from './serve-node.ts';
import { Throttle } from './throttle.ts';

/** The path of this module. */
export const NODE_ENTRY: string = fileURLToPath(import.meta.url);
/** The argument that makes this module run as a node. Without it, an import has no side effects. */
export const NODE_FLAG = '--compart-node';

let node: ServedNode | null = null;
let logger: Logger | null = null;

const throttle = new Throttle(systemClock, () => cpuUs() / 1000);
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

/** The pause blocks the event loop, so that input piles up as it would at a busy process. */
function runThrottled(call: () => void): void {
  call();
  const pauseMs = throttle.charge();
  if (pauseMs > 0) Atomics.wait(neverNotified, 0, 0, pauseMs);
}

function sendToSupervisor(message: FromNode): void {
  if (process.connected) process.send?.(message);
}

/** Reports a failure to the supervisor and exits. */
function fail(failure: NodeFailure): void {
  logger?.error({ kind: failure.kind }, failure.message);
  const exit = (): never => process.exit(1);
  if (!process.connected || process.send === undefined) exit();
  process.send?.({ kind: 'failed', failure } satisfies FromNode, exit);
}

async function start({ settings, statusMs }: StartNode): Promise<void> {
  logger = newLogger(settings.name, systemClock);
  const source = settings.source ?? generateSource(settings);
  const served = await serveNode(
    { ...settings, source },
    {
      clock: throttle.clock,
      logger,
      defer: (call) => setImmediate(runThrottled, call),
      onChange: report,
      onFailed: fail,
    },
  );
  if (served.kind === 'err') {
    fail(served.error);
    return;
  }
  node = served.value;
  const { address, metricsAddress, host } = node;
  report();
  sendToSupervisor({ kind: 'listening', address, metricsAddress, cut: host.truncated });
  setInterval(report, statusMs).unref();
}

/** The supervisor passes the result on to the other members. */
function generateSource({ program, name, limits }: StartNode['settings']): RoleSource {
  const node = wireTopology(program, {}).nodes.find((each) => each.name === name);
  const role = defined(roleNamed(program, node?.role ?? ''), 'the plan has this node');
  const source = roleSource(program, role, limits.exec);
  sendToSupervisor({ kind: 'source', source });
  return source;
}

function report(): void {
  if (node === null) return;
  const residentBytes = process.memoryUsage.rss();
  const atMs = wallClockMs();
  const status = { ...node.host.status(), cpuUs: cpuUs(), residentBytes, atMs };
  sendToSupervisor({ kind: 'status', status });
}

function stop(): void {
  if (node === null) process.exit(0);
  report();
  node.host.stop(() => {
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
      node?.host.setPeers(message.addresses);
      break;
    case 'report':
      report();
      break;
    case 'metrics':
      void node?.registry
        .getMetricsAsJSON()
        .then((metrics) => sendToSupervisor({ kind: 'metrics', metrics }));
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
  setFlagsFromString(v8Flags);
  process.on('message', handleControlMessage);
  process.on('disconnect', () => process.exit(0));
  process.on('SIGTERM', stop);
  // Ctrl-C reaches the whole process group. Only the supervisor acts on it.
  process.on('SIGINT', () => undefined);
  const reportBug = (thrown: unknown): void => {
    const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    fail({ kind: 'bug', message });
  };
  process.on('uncaughtException', reportBug);
  process.on('unhandledRejection', reportBug);
}
