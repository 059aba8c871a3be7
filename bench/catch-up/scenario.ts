/**
 * A replica of a large store catches up while clients keep writing, or all replicas restart. The
 * benchmark reports the figures, and `test/service/runtime/support/large-state.ts` checks the
 * outcomes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, type StoreCluster, signal } from './cluster.ts';

/** What the replicas and the writing clients went through in one phase. */
export interface Phase {
  readonly seconds: number;
  readonly answers: number;
  readonly longestWaitMs: number;
  /** By replica: the resident bytes at the start and at the peak, and the CPU seconds used. */
  readonly replicas: readonly ReplicaUse[];
}

export interface ReplicaUse {
  readonly startBytes: number;
  readonly peakBytes: number;
  readonly cpuSeconds: number;
}

export interface CatchUp {
  /** The keys are written, while the victim is stopped. */
  readonly fill: Phase;
  /** From the restart of the victim to its first answer. */
  readonly catchUp: Phase;
  /** The messages that the victim received from other nodes in that time. */
  readonly received: number;
  /** The number of keys that have the right value at the victim. */
  readonly intact: number;
}

/** The replica that falls behind. */
export const victim = 2;

const members = [0, 1, 2];
/** Clients 0 to 7 each write one key in a closed loop, and client 8 fills the range. */
const writers = 8;
const auditors = 4;
const keysPerFill = 1000;
const keysPerAudit = 1000;
/** The time in which the others save their state and truncate the log, many times over. */
const truncationMs = 2000;

const probe: Command = { channel: 'audit', first: 0, keys: 1, text: '' };

function textOf(label: string): string {
  return label.padEnd(94, '.');
}

/**
 * Writes `keys` keys with values of about 100 bytes, which start with `label`. A second call on the
 * same cluster overwrites them, so the victim then restarts with a full but outdated disk.
 */
export async function runCatchUp(
  cluster: StoreCluster,
  keys: number,
  label: string,
): Promise<CatchUp> {
  const text = textOf(label);
  // A process that is stopped and later killed loses its input, and is not restarted in between.
  signal(cluster.replica(victim), 'SIGSTOP');
  await cluster.call(writers, probe);
  const fill = await underLoad(cluster, async () => {
    for (let first = 0; first < keys; first += keysPerFill) {
      const count = Math.min(keysPerFill, keys - first);
      await cluster.call(writers, { channel: 'fill', first, keys: count, text });
    }
    await sleep(truncationMs);
  });
  const catchUp = await underLoad(cluster, async () => {
    signal(cluster.replica(victim), 'SIGKILL');
    await cluster.call(writers, probe, victim);
  });
  const intact = await audit(cluster, keys, label);
  await cluster.refresh();
  const received = cluster.replica(victim).status?.counters.received ?? 0;
  return { fill, catchUp, received, intact };
}

/** Kills all replicas at once. Returns the seconds until each of them has answered again. */
export async function restartReplicas(cluster: StoreCluster): Promise<number> {
  const began = performance.now();
  for (const member of members) signal(cluster.replica(member), 'SIGKILL');
  for (const member of members) await cluster.call(writers, probe, member);
  return (performance.now() - began) / 1000;
}

/** Counts the keys at the victim that have the value for this label. */
export async function audit(cluster: StoreCluster, keys: number, label: string): Promise<number> {
  const text = textOf(label);
  let [next, intact] = [0, 0];
  const auditor = async (client: number): Promise<void> => {
    while (next < keys) {
      const first = next;
      next += keysPerAudit;
      const count = Math.min(keysPerAudit, keys - first);
      const command: Command = { channel: 'audit', first, keys: count, text };
      const found = await cluster.call(client, command, victim);
      intact += found;
    }
  };
  await Promise.all(Array.from({ length: auditors }, (_, client) => auditor(client)));
  return intact;
}

/** Runs `work` while the writers are active, and measures them and the replicas. */
async function underLoad(cluster: StoreCluster, work: () => Promise<void>): Promise<Phase> {
  const began = performance.now();
  let [isOver, answers, longestWaitMs] = [false, 0, 0];
  const writer = async (client: number): Promise<void> => {
    while (!isOver) {
      const sentAt = performance.now();
      const text = String(answers);
      await cluster.call(client, { channel: 'fill', first: -1 - client, keys: 1, text });
      longestWaitMs = Math.max(longestWaitMs, performance.now() - sentAt);
      answers += 1;
    }
  };
  const meters = members.map((member) => meterOf(cluster, member));
  const sampling = setInterval(() => meters.map((read) => read()), 100).unref();
  const writing = Array.from({ length: writers }, (_, client) => writer(client));
  await work();
  const seconds = (performance.now() - began) / 1000;
  isOver = true;
  await Promise.all(writing);
  clearInterval(sampling);
  return { seconds, answers, longestWaitMs, replicas: meters.map((read) => read()) };
}

/** Returns a function that reads the latest status of a replica, and returns its use so far. */
function meterOf(cluster: StoreCluster, member: number): () => ReplicaUse {
  const start = cluster.replica(member);
  const startBytes = start.status?.residentBytes ?? 0;
  let peakBytes = 0;
  return () => {
    const { pid, status } = cluster.replica(member);
    const startCpuUs = pid === start.pid ? (start.status?.cpuUs ?? 0) : 0;
    peakBytes = Math.max(peakBytes, status?.residentBytes ?? 0);
    const cpuSeconds = ((status?.cpuUs ?? 0) - startCpuUs) / 1e6;
    return { startBytes, peakBytes, cpuSeconds };
  };
}
