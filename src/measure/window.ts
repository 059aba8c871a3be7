/** Measures one window: an interval in which one system runs under one load. */
import { defined } from '../base/assert.ts';
import type { NodeView } from '../runtime/supervisor/state.ts';
import { targetLeader } from './leader-search.ts';
import type { LatencyStats, Load, LoadReading } from './load-protocol.ts';
import { failureOf, readNodes, type SystemUnderTest, sleep } from './system-under-test.ts';

export interface NodeMetrics {
  readonly name: string;
  readonly role: string;
  readonly member: number;
  readonly part: number;
  /** User and system CPU time of the process. */
  readonly cpuMsPerCommand: number;
  /** The fraction of one core that the process used. */
  readonly utilization: number;
  /** Messages received and sent, including those from and to clients. */
  readonly messagesPerCommand: number;
  readonly residentBytes: number;
  /** In paced mode, the time that the process lost because it was not scheduled. */
  readonly pacedLostMs: number;
}

export interface WindowMetrics {
  /** Answered commands per second. */
  readonly throughput: number;
  readonly commands: number;
  /** Null if no command was answered. */
  readonly latencyMs: LatencyStats | null;
  readonly nodes: readonly NodeMetrics[];
  /** The cores used by all processes of the program together. */
  readonly cores: number;
  /** The fraction of one core that the load generator used. */
  readonly generator: number;
  /** The cores used by everything else on the machine. */
  readonly others: number;
  readonly retried: number;
  readonly timedOut: number;
  /** The arrivals still waiting for a free client at the end of the window. */
  readonly waiting: number;
}

export interface WindowOptions {
  readonly load: Load;
  readonly warmupMs: number;
  readonly windowMs: number;
  /** Returns the total busy time of all cores in milliseconds, since an arbitrary origin. */
  readonly machineBusyMs: () => number;
  /** Returns true once the run has been cancelled. */
  readonly isStopped: () => boolean;
}

/**
 * Applies the load, waits for the warm-up, measures for `windowMs` and drains the load. Returns an
 * error message if a process or the load generator failed.
 */
export async function measureWindow(
  system: SystemUnderTest,
  options: WindowOptions,
): Promise<WindowMetrics | string> {
  const { load } = system;
  load.setAddresses(system.supervisor.addresses);
  await targetLeader(system);
  load.start(options.load);
  await sleepUnless(options.warmupMs, options.isStopped);
  const first = await takeSnapshot(system, options);
  await sleepUnless(options.windowMs, options.isStopped);
  const last = await takeSnapshot(system, options);
  const isDrained = await load.drain();
  const failure = failureOf(system);
  if (failure !== null) return failure;
  if (first === null || last === null || !isDrained) return 'the load generator exited';
  return windowMetrics(first, last);
}

interface Snapshot {
  readonly reading: LoadReading;
  readonly nodes: readonly NodeView[];
  readonly busyMs: number;
}

async function takeSnapshot(
  system: SystemUnderTest,
  { machineBusyMs }: WindowOptions,
): Promise<Snapshot | null> {
  const [reading, nodes] = await Promise.all([system.load.read(), readNodes(system)]);
  return reading === null ? null : { reading, nodes, busyMs: machineBusyMs() };
}

function windowMetrics(first: Snapshot, last: Snapshot): WindowMetrics {
  const { reading } = last;
  const before = first.reading;
  const seconds = (reading.atMs - before.atMs) / 1000;
  const commands = reading.totals.answered - before.totals.answered;
  const throughput = commands / seconds;
  const nodes = last.nodes.map((node, at) =>
    nodeMetrics(defined(first.nodes[at], 'the same nodes'), node, throughput),
  );
  const cores = nodes.reduce((sum, { utilization }) => sum + utilization, 0);
  const generator = (reading.cpuUs - before.cpuUs) / 1e6 / seconds;
  const busy = (last.busyMs - first.busyMs) / 1000 / seconds;
  return {
    throughput,
    commands,
    latencyMs: reading.latency,
    nodes,
    cores,
    generator,
    others: Math.max(0, busy - cores - generator),
    retried: reading.totals.retried - before.totals.retried,
    timedOut: reading.totals.timedOut - before.totals.timedOut,
    waiting: reading.waiting,
  };
}

/**
 * Each process reports its status at a slightly different time, so per-command values are computed
 * from rates and not from totals.
 */
function nodeMetrics(before: NodeView, after: NodeView, throughput: number): NodeMetrics {
  const { name, role, member, part } = after.identity;
  const from = before.status;
  const to = after.status;
  const seconds = from === null || to === null ? 0 : (to.atMs - from.atMs) / 1000;
  if (from === null || to === null || seconds <= 0) {
    const none = { cpuMsPerCommand: 0, utilization: 0, messagesPerCommand: 0 };
    return { name, role, member, part, ...none, residentBytes: 0, pacedLostMs: 0 };
  }
  const cores = (to.cpuUs - from.cpuUs) / 1e6 / seconds;
  const messages = (messagesOf(to) - messagesOf(from)) / seconds;
  return {
    name,
    role,
    member,
    part,
    cpuMsPerCommand: throughput === 0 ? 0 : (cores * 1000) / throughput,
    utilization: cores,
    messagesPerCommand: throughput === 0 ? 0 : messages / throughput,
    residentBytes: to.residentBytes,
    pacedLostMs: to.pacedLostMs - from.pacedLostMs,
  };
}

function messagesOf({ counters }: NonNullable<NodeView['status']>): number {
  return counters.received + counters.sent + counters.fromClients + counters.toClients;
}

const stopCheckMs = 100;

async function sleepUnless(ms: number, isStopped: () => boolean): Promise<void> {
  for (let left = ms; left > 0 && !isStopped(); left -= stopCheckMs)
    await sleep(Math.min(left, stopCheckMs));
}
