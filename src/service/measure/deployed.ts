/** Puts load on a deployment that someone else started, and reads its CPU time from its metrics. */
import { randomUUID } from 'node:crypto';
import { groupBy } from '../../base/collections.ts';
import { clientFacingNodes, type Topology } from '../../engine/exec/topology.ts';
import { retryMsOf } from '../../engine/sim/workload.ts';
import type { Rejection } from '../../language/ir/sessions.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { ClientRange, Credentials } from '../wire/identity.ts';
import type { Peers } from '../wire/peers.ts';
import { planHash } from '../wire/plan-hash.ts';
import { CpuMeter } from './cpu-meter.ts';
import { LoadChild } from './load-child.ts';
import type { HistoryVerdict, LatencyStats, LoadReading } from './load-protocol.ts';
import { sleep } from './system-under-test.ts';
import { MeasurementFailure } from './window.ts';

export interface DeployedSettings {
  readonly topology: Topology;
  readonly functionsFile: string | null;
  readonly peers: Peers;
  readonly credentials: Credentials | null;
  /** The client ids that the run may use. There are at least `clients`. */
  readonly ids: ClientRange;
  readonly clients: number;
  readonly warmupMs: number;
  readonly windowMs: number;
  readonly seed: number;
  /** Where a history that is not linearizable is saved. */
  readonly historyFile: string;
}

export interface DeployedNode {
  readonly name: string;
  /** User and system CPU time, or null if `problem` says why it is unknown. */
  readonly cpuMsPerCommand: number | null;
  readonly problem: string | null;
  /** How often the process was seen to restart in the window. */
  readonly restarts: number;
}

export interface DeployedMeasurement {
  readonly clients: number;
  readonly seconds: number;
  /** The commands that were answered in the window. */
  readonly commands: number;
  readonly throughput: number;
  readonly latencyMs: LatencyStats | null;
  /** Requests that were resent, and commands that were given up, in the window or after it. */
  readonly retried: number;
  readonly timedOut: number;
  /** The commands of the whole run that got `session_error`, by reason. */
  readonly rejected: Readonly<Record<Rejection, number>>;
  readonly generatorCores: number;
  readonly nodes: readonly DeployedNode[];
  /** By node: why the load generator was not connected to it at the end of the window. */
  readonly disconnected: LoadReading['disconnected'];
  readonly history: HistoryVerdict;
}

/** The time after which a command is given up. It leaves room for an election. */
const timeoutMs = 10_000;
/** A restart loses the CPU time since the last sample, and each sample costs a node some. */
const sampleMs = 2000;
/** The most keys that are read before and after the load. Each takes a client id. */
const auditedMax = 1024;

/**
 * Runs closed-loop clients for one window, and checks their history.
 *
 * @throws MeasurementFailure if the deployment does not answer, or the signal aborts.
 */
export async function measureDeployed(
  settings: DeployedSettings,
  signal: AbortSignal,
): Promise<DeployedMeasurement> {
  const { topology, peers, ids, clients } = settings;
  const { program } = topology;
  const audited = program.history === null ? 0 : (program.workload?.keys ?? 0);
  const load = new LoadChild({
    program,
    functionsFile: settings.functionsFile,
    plan: planHash(program),
    credentials: settings.credentials,
    clients: Math.max(clients, Math.min(audited, auditedMax, ids.count)),
    addresses: topology.nodes.map(({ name }) => peers.get(name)?.address ?? null),
    seed: settings.seed,
    token: randomUUID(),
    single: false,
    retryPolicy: { retryMs: retryMsOf(program), timeoutMs },
    records: true,
    opensSessions: true,
    deployed: { firstClient: ids.first },
  });
  signal.addEventListener('abort', () => load.kill());
  try {
    await probe(load, topology);
    await audit(load);
    return await measure(load, settings);
  } finally {
    await load.stop();
  }
}

/** Fails unless the deployment answers a command. Some of its nodes may be down. */
async function probe(load: LoadChild, topology: Topology): Promise<void> {
  await load.ready();
  const down = Object.keys((await read(load)).disconnected).length;
  const isCutOff = down === clientFacingNodes(topology).length;
  if (!isCutOff) {
    load.start({ kind: 'closed', clients: 1, commands: 1 });
    await load.drain();
  }
  const { totals, disconnected } = await read(load);
  if (totals.answered + totals.fault > 0) return;
  const what = isCutOff
    ? 'no node accepts a connection'
    : `the deployment did not answer a command in ${timeoutMs / 1000} s`;
  const reasons = describeProblems(Object.entries(disconnected));
  const hint = 'every node that faces clients is connected; see /readyz and the logs of the others';
  throw new MeasurementFailure([what, ...(reasons.length > 0 ? reasons : [hint])].join('\n  '));
}

/** Returns one line for each distinct problem, with the nodes that have it. */
export function describeProblems(
  problems: readonly (readonly [node: string, problem: string])[],
): readonly string[] {
  return Array.from(
    groupBy(problems, ([, problem]) => problem),
    ([problem, nodes]) => `${nodes.map(([node]) => node).join(', ')}: ${problem}`,
  );
}

async function audit(load: LoadChild): Promise<void> {
  load.start({ kind: 'audit' });
  await load.drain();
}

async function measure(load: LoadChild, settings: DeployedSettings): Promise<DeployedMeasurement> {
  const { clients, warmupMs, windowMs } = settings;
  const meters = Array.from(settings.peers, ([name, { metrics }]) => ({
    name,
    meter: metrics === null ? null : new CpuMeter(metrics),
  }));
  const sample = (): Promise<unknown> => Promise.all(meters.map(({ meter }) => meter?.sample()));
  load.start({ kind: 'closed', clients, commands: null });
  await waitUntil(systemClock.now() + warmupMs, load);
  const end = systemClock.now() + windowMs;
  const [first] = await Promise.all([read(load), sample()]);
  while (end - systemClock.now() > 2 * sampleMs) {
    await waitUntil(systemClock.now() + sampleMs, load);
    await sample();
  }
  await waitUntil(end, load);
  const [last] = await Promise.all([read(load), sample()]);
  await load.drain();
  await audit(load);
  const { totals } = await read(load);
  const history = orFailure(await load.check(settings.historyFile), load);
  const ms = last.atMs - first.atMs;
  const commands = last.totals.answered - first.totals.answered;
  if (commands === 0 && history.verdict !== 'violated') {
    const reasons = describeProblems(Object.entries(last.disconnected));
    throw new MeasurementFailure(['the deployment stopped answering', ...reasons].join('\n  '));
  }
  return {
    clients,
    seconds: ms / 1000,
    commands,
    throughput: (1000 * commands) / ms,
    latencyMs: last.latency,
    retried: totals.retried - first.totals.retried,
    timedOut: totals.timedOut - first.totals.timedOut,
    rejected: load.rejected,
    generatorCores: (last.cpuUs - first.cpuUs) / 1000 / ms,
    nodes: meters.map(({ name, meter }) => nodeOf(name, meter, commands)),
    disconnected: last.disconnected,
    history,
  };
}

function nodeOf(name: string, meter: CpuMeter | null, commands: number): DeployedNode {
  const unknown = { name, cpuMsPerCommand: null, restarts: meter?.restarts ?? 0 };
  if (meter === null) return { ...unknown, problem: 'the peers file has no "metrics" address' };
  const { seconds } = meter;
  if (seconds.kind === 'err') return { ...unknown, problem: seconds.error };
  const cpuMsPerCommand = (1000 * seconds.value) / Math.max(commands, 1);
  return { ...unknown, cpuMsPerCommand, problem: null };
}

/** Sleeps until `time`, or until the load generator has exited. */
async function waitUntil(time: number, load: LoadChild): Promise<void> {
  while (systemClock.now() < time) {
    if (load.failure !== null) throw new MeasurementFailure(load.failure);
    await sleep(Math.min(time - systemClock.now(), 100));
  }
}

async function read(load: LoadChild): Promise<LoadReading> {
  return orFailure(await load.read(), load);
}

function orFailure<T>(reply: T | null, load: LoadChild): T {
  if (reply === null) throw new MeasurementFailure(load.failure ?? 'the load generator exited');
  return reply;
}
