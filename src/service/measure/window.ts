/** Measures one window: an interval in which one system runs under one load. */
import { defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import type { ProcessStatus } from '../runtime/control.ts';
import type { NodeView } from '../runtime/supervisor/state.ts';
import type { LatencyStats, LoadReading } from './load-protocol.ts';
import { failureOf, readNodes, type SystemUnderTest, sleep } from './system-under-test.ts';

export interface NodeMetrics {
  readonly name: string;
  readonly role: string;
  readonly member: number;
  readonly part: number;
  /** The name of the first node of its process. */
  readonly host: string;
  /** User and system CPU time of the whole process. */
  readonly cpuMsPerCommand: number;
  /** Messages received and sent, including those from and to clients. */
  readonly messagesPerCommand: number;
  readonly batchesPerCommand: number;
  readonly flushesPerCommand: number;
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
  /** The number of clients that take turns at being one of those. By default none wait. */
  readonly population?: number;
  /** The time under load before the window begins, in which the queues fill. */
  readonly rampMs: number;
  readonly windowMs: number;
  /**
   * How often the window grows by `windowMs` while it has fewer answers than clients. A throttle
   * stretches a pause of 150 ms to seconds, and a window inside that pause would measure no rate.
   */
  readonly extensionsMax?: number;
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
  const { clients, population = clients, rampMs, windowMs, extensionsMax = 0 } = options;
  system.load.start({ kind: 'closed', clients, population, commands: null });
  const first = await snapshotAfter(rampMs, system, options);
  let last = await snapshotAfter(windowMs, system, options);
  for (let left = extensionsMax; left > 0 && answersBetween(first, last) < clients; left--) {
    last = await snapshotAfter(windowMs, system, options);
  }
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

function answersBetween(first: Snapshot, last: Snapshot): number {
  return last.reading.totals.answered - first.reading.totals.answered;
}

function windowMetrics(first: Snapshot, last: Snapshot, clients: number): WindowMetrics {
  const [before, after] = [first.reading, last.reading];
  const ms = after.atMs - before.atMs;
  const commands = answersBetween(first, last);
  const throughput = (1000 * commands) / ms;
  const rateOf = (at: number, of: (status: ProcessStatus) => number): number =>
    perSecond(first.nodes[at]?.status ?? null, last.nodes[at]?.status ?? null, of);
  const hostOf = ({ pid }: NodeView): NodeView =>
    defined(
      last.nodes.find((each) => each.pid === pid),
      'the node itself is there',
    );
  const cores = last.nodes.flatMap((node, at) =>
    hostOf(node) === node ? [rateOf(at, ({ cpuUs }) => cpuUs / 1e6)] : [],
  );
  const nodes = last.nodes.map((node, at) => {
    const { name, role, member, part } = node.identity;
    const perCommand = (of: (status: ProcessStatus) => number): number =>
      commands === 0 ? 0 : rateOf(at, of) / throughput;
    return {
      name,
      role,
      member,
      part,
      host: hostOf(node).identity.name,
      cpuMsPerCommand: perCommand(({ cpuUs }) => cpuUs / 1000),
      messagesPerCommand: perCommand(messagesOf),
      batchesPerCommand: perCommand(({ counters }) => counters.batches),
      flushesPerCommand: perCommand(({ counters }) => counters.flushes),
      residentBytes: node.status?.residentBytes ?? 0,
    };
  });
  return {
    clients,
    throughput,
    commands,
    latencyMs: after.latency,
    nodes,
    busiestCores: Math.max(...cores),
    totalCores: sum(cores),
    generatorCores: (after.cpuUs - before.cpuUs) / 1000 / ms,
    machineCores: (last.busyMs - first.busyMs) / ms,
    retried: after.totals.retried - before.totals.retried,
  };
}

/**
 * Returns the growth of a total per second. Each process reports at a slightly different time, so
 * its totals cannot be divided by the commands of the window.
 */
function perSecond(
  from: ProcessStatus | null,
  to: ProcessStatus | null,
  of: (status: ProcessStatus) => number,
): number {
  if (from === null || to === null || to.atMs <= from.atMs) return 0;
  return (1000 * (of(to) - of(from))) / (to.atMs - from.atMs);
}

function messagesOf({ counters }: ProcessStatus): number {
  return counters.received + counters.sent + counters.fromClients + counters.toClients;
}
