/** Measures one window: an interval in which one system runs under one load. */
import { defined } from '../base/assert.ts';
import { sum } from '../base/collections.ts';
import type { NodeView } from '../runtime/supervisor/state.ts';
import type { LatencyStats, LoadReading } from './load-protocol.ts';
import { failureOf, readNodes, type SystemUnderTest, sleep } from './system-under-test.ts';

export interface NodeMetrics {
  readonly name: string;
  readonly role: string;
  readonly member: number;
  readonly part: number;
  /** User and system CPU time of the process. */
  readonly cpuMsPerCommand: number;
  /** Messages received and sent, including those from and to clients. */
  readonly messagesPerCommand: number;
  readonly residentBytes: number;
}

/** All rates and times are real, whether or not the processes were throttled. */
export interface WindowMetrics {
  readonly clients: number;
  /** Answered commands per second. */
  readonly throughput: number;
  readonly commands: number;
  /** Null if no command was answered. */
  readonly latencyMs: LatencyStats | null;
  readonly nodes: readonly NodeMetrics[];
  /** The cores used by the busiest process, by all of them, and by the load generator. */
  readonly busiestCores: number;
  readonly totalCores: number;
  readonly generatorCores: number;
  /** The cores used by everything on the machine. */
  readonly machineCores: number;
  readonly retried: number;
}

export interface WindowOptions {
  /** The number of closed-loop clients. */
  readonly clients: number;
  /** The time under load before the window begins, in which the queues fill. */
  readonly rampMs: number;
  readonly windowMs: number;
  /** Returns the total busy time of all cores in milliseconds, since an arbitrary origin. */
  readonly machineBusyMs: () => number;
}

/** A process or a load generator failed. The message is for the user. */
export class MeasurementFailure extends Error {}

/**
 * Applies the load, measures for `windowMs`, and waits for the outstanding commands.
 *
 * @throws MeasurementFailure
 */
export async function measureWindow(
  system: SystemUnderTest,
  options: WindowOptions,
): Promise<WindowMetrics> {
  const { clients, rampMs, windowMs } = options;
  system.load.start({ kind: 'closed', clients, commands: null });
  const first = await snapshotAfter(rampMs, system, options);
  const last = await snapshotAfter(windowMs, system, options);
  await system.load.drain();
  throwIfFailed(system);
  return windowMetrics(first, last, clients);
}

function throwIfFailed(system: SystemUnderTest): void {
  const failure = failureOf(system);
  if (failure !== null) throw new MeasurementFailure(failure);
}

interface Snapshot {
  readonly reading: LoadReading;
  readonly nodes: readonly NodeView[];
  readonly busyMs: number;
}

const failureCheckMs = 100;

async function snapshotAfter(
  delayMs: number,
  system: SystemUnderTest,
  { machineBusyMs }: WindowOptions,
): Promise<Snapshot> {
  for (let left = delayMs; left > 0; left -= failureCheckMs) {
    await sleep(Math.min(left, failureCheckMs));
    throwIfFailed(system);
  }
  const busyMs = machineBusyMs();
  const [reading, nodes] = await Promise.all([system.load.read(), readNodes(system)]);
  throwIfFailed(system);
  return { reading: defined(reading, 'a running generator replies'), nodes, busyMs };
}

function windowMetrics(first: Snapshot, last: Snapshot, clients: number): WindowMetrics {
  const [before, after] = [first.reading, last.reading];
  const ms = after.atMs - before.atMs;
  const commands = after.totals.answered - before.totals.answered;
  const throughput = (1000 * commands) / ms;
  const rates = last.nodes.map((node, at) => ratesOf(defined(first.nodes[at], 'a node'), node));
  const perCommand = (perSecond: number): number => (commands === 0 ? 0 : perSecond / throughput);
  const nodes = last.nodes.map(({ identity: { name, role, member, part }, status }, at) => {
    const { cores, messages } = defined(rates[at], 'a node');
    const cpuMsPerCommand = perCommand(1000 * cores);
    const usage = { cpuMsPerCommand, messagesPerCommand: perCommand(messages) };
    return { name, role, member, part, ...usage, residentBytes: status?.residentBytes ?? 0 };
  });
  return {
    clients,
    throughput,
    commands,
    latencyMs: after.latency,
    nodes,
    busiestCores: Math.max(...rates.map(({ cores }) => cores)),
    totalCores: sum(rates.map(({ cores }) => cores)),
    generatorCores: (after.cpuUs - before.cpuUs) / 1000 / ms,
    machineCores: (last.busyMs - first.busyMs) / ms,
    retried: after.totals.retried - before.totals.retried,
  };
}

/**
 * Returns the cores that a process used and its messages per second. Each process reports at a
 * slightly different time, so its totals cannot be divided by the commands of the window.
 */
function ratesOf(
  { status: from }: NodeView,
  { status: to }: NodeView,
): { readonly cores: number; readonly messages: number } {
  if (from === null || to === null || to.atMs <= from.atMs) return { cores: 0, messages: 0 };
  const seconds = (to.atMs - from.atMs) / 1000;
  return {
    cores: (to.cpuUs - from.cpuUs) / 1e6 / seconds,
    messages: (messagesOf(to) - messagesOf(from)) / seconds,
  };
}

function messagesOf({ counters }: NonNullable<NodeView['status']>): number {
  return counters.received + counters.sent + counters.fromClients + counters.toClients;
}
