/**
 * Compares Paxos, original and plan, with what users would pick instead: etcd, and minimal servers
 * over hashicorp/raft and dragonboat. One load generator reaches all of them over HTTP and JSON, with
 * the workload of `paxos.ir`: half puts and half linearizable gets, over 100 keys. All flush to disk.
 * Go builds the peers from `bench/peers`.
 *
 * The systems take turns under load, with equal CPU shares that the kernel enforces. That needs Linux
 * and root. In the first comparison each system has the same share, however many processes it has. In the
 * second each process has the same share, as in `optimize bench`. Shares are in cores.
 *
 *     npm run build && npx tsx bench/peers.ts [--plan FILE] [--clients 256] [--bytes 16]
 *       [--warmup 20] [--seconds 4] [--rounds 5] [--system-share 0.8] [--process-share 0.2]
 *
 * docs/results.md says what each system does in addition.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { at } from '../src/base/assert.ts';
import { sum } from '../src/base/collections.ts';
import { median } from '../src/service/measure/statistics.ts';
import { type CappedGroups, openGroups } from './capacity/cgroups.ts';
import { type HttpLoad, type HttpStore, Lab, loadFor } from './http-service.ts';
import { startEtcd, startMinimal, versionOf } from './peers/clusters.ts';
import { startRecording } from './results/data.ts';

const { values } = parseArgs({
  options: {
    plan: { type: 'string' },
    clients: { type: 'string', default: '256' },
    bytes: { type: 'string', default: '16' },
    warmup: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '5' },
    'system-share': { type: 'string', default: '0.8' },
    'process-share': { type: 'string', default: '0.2' },
  },
});

const load: HttpLoad = {
  clients: Number(values.clients),
  bytes: Number(values.bytes),
  seconds: Number(values.seconds),
  hasGets: true,
};

/** The number of cores that each system, or each of its processes, may use. */
interface Share {
  readonly holder: 'system' | 'process';
  readonly cores: number;
}

const shares: readonly Share[] = [
  { holder: 'system', cores: Number(values['system-share']) },
  { holder: 'process', cores: Number(values['process-share']) },
];

interface System {
  readonly name: string;
  readonly store: HttpStore;
}

/** The figures of one round. Rates are commands per second of CPU time or of real time. */
interface Round {
  readonly perCpuSecond: number;
  readonly withoutGateway: number;
  readonly perSecond: number;
  readonly loadedMs: number;
  readonly aloneMs: number;
  /** The part of its share that the busiest holder used. Near 100, the share was the limit. */
  readonly usedPercent: number;
  readonly failed: number;
}

/** Returns the user and system time of a process, from proc(5). Throws if the process has ended. */
function cpuSeconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [user, system] = [at(afterName, 11), at(afterName, 12)];
  const ticksPerSecond = 100;
  return (Number(user) + Number(system)) / ticksPerSecond;
}

async function measure(store: HttpStore, share: Share): Promise<Round> {
  const before = store.pids.map((pid) => ({ pid, seconds: cpuSeconds(pid) }));
  const began = performance.now();
  const { latenciesMs, failed } = await loadFor(store, load);
  const elapsedMs = performance.now() - began;
  const times = before.map(({ pid, seconds }) => ({ pid, seconds: cpuSeconds(pid) - seconds }));
  const rateOf = (some: typeof times) => latenciesMs.length / sum(some.map((each) => each.seconds));
  const cores = times.map(({ seconds }) => (1000 * seconds) / elapsedMs);
  const usedCores = share.holder === 'system' ? sum(cores) : Math.max(...cores);
  const alone = await loadFor(store, { ...load, clients: 1, seconds: 1 });
  return {
    perCpuSecond: rateOf(times),
    withoutGateway: rateOf(times.filter(({ pid }) => pid !== store.gateway)),
    perSecond: (1000 * latenciesMs.length) / elapsedMs,
    loadedMs: median(latenciesMs),
    aloneMs: median(alone.latenciesMs),
    usedPercent: (100 * usedCores) / share.cores,
    failed: failed + alone.failed,
  };
}

const columns: readonly (readonly [string, keyof Round])[] = [
  ['Commands per CPU second', 'perCpuSecond'],
  ['The same, without the gateway', 'withoutGateway'],
  ['Commands per second', 'perSecond'],
  ['Median latency in ms', 'loadedMs'],
  ['The same, for one client', 'aloneMs'],
  ['Share used in %', 'usedPercent'],
];

async function startSystems(lab: Lab): Promise<readonly System[]> {
  const plan = values.plan === undefined ? lab.optimizePaxos() : resolve(values.plan);
  return [
    { name: '`paxos.ir`', store: await lab.startPaxos('original', 'paxos.ir') },
    { name: 'its plan', store: await lab.startPaxos('plan', plan) },
    { name: `etcd ${versionOf('etcd')}`, store: await startEtcd(lab) },
    {
      name: `hashicorp/raft ${versionOf('hashicorp')}`,
      store: await startMinimal(lab, 'hashicorp'),
    },
    { name: `dragonboat ${versionOf('dragonboat')}`, store: await startMinimal(lab, 'dragonboat') },
  ];
}

function enforce({ holder, cores }: Share, { pids }: HttpStore, groups: CappedGroups): void {
  if (holder === 'system') groups.limit(pids, cores);
  else for (const pid of pids) groups.limit([pid], cores);
}

async function compareSystems(systems: readonly System[], share: Share): Promise<void> {
  const sides = systems.map((system) => ({ ...system, rounds: [] as Round[] }));
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const turn of sides.keys()) {
      const { store, rounds } = at(sides, (round + turn) % sides.length);
      rounds.push(await measure(store, share));
    }
  }
  const record = startRecording(`peers per ${share.holder}`);
  for (const { name, store, rounds } of sides) {
    const cells = columns.map(([label, figure]) => [label, rounds.map((each) => each[figure])]);
    record({
      System: name,
      Processes: store.pids.length,
      ...Object.fromEntries(cells),
      Failed: sum(rounds.map((each) => each.failed)),
    });
  }
  const limit = `Each ${share.holder} may use ${share.cores} of ${availableParallelism()} cores`;
  const workload = `${load.clients} clients, ${load.bytes}-byte values`;
  record({ Note: `${limit}; ${workload}, ${values.rounds} rounds of ${load.seconds} s.` });
}

const groups = openGroups(`compart-peers-${process.pid}`);
if (groups.kind === 'err') throw new Error(`equal CPU shares need Linux and root: ${groups.error}`);
try {
  await Lab.run(async (lab) => {
    const systems = await startSystems(lab);
    const warmup = { ...load, seconds: Number(values.warmup) };
    for (const { store } of systems) await loadFor(store, warmup);
    for (const share of shares) {
      for (const { store } of systems) enforce(share, store, groups.value);
      await compareSystems(systems, share);
    }
  });
} finally {
  groups.value.remove();
}
