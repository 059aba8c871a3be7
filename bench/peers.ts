/**
 * Compares our services with what users would pick instead: etcd, and minimal servers over
 * hashicorp/raft and dragonboat. Go builds the peers from `bench/peers`. All flush to disk.
 *
 * `wrk` sends half puts and half linearizable gets over HTTP, on 10,000 keys. Nothing is throttled, so
 * a system shares all cores with `wrk`. The systems take turns, and each turn starts its system anew.
 * A figure of one turn is the median of three rounds. This needs Linux and `wrk`.
 *
 *     npm run build && npx tsx bench/peers.ts [--systems plan,dragonboat] [--turns 3] [--bytes 16]
 *       [--connections 256,16] [--warmup 20] [--plan FILE]
 *
 * The systems are `plan` (of `paxos.ir --machines 3`, by default), `original`, `dragonboat`,
 * `hashicorp` and `etcd`. docs/results.md says what each does in addition.
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { at, defined } from '../src/base/assert.ts';
import { sum } from '../src/base/collections.ts';
import { median } from '../src/service/measure/statistics.ts';
import { type HttpStore, Lab } from './http-service.ts';
import { startEtcd, startMinimal, versionOf } from './peers/clusters.ts';
import { usageOf } from './peers/usage.ts';
import { startRecording } from './results/data.ts';

const { values } = parseArgs({
  options: {
    systems: { type: 'string', default: 'plan,dragonboat' },
    turns: { type: 'string', default: '3' },
    bytes: { type: 'string', default: '16' },
    connections: { type: 'string', default: '256,16' },
    warmup: { type: 'string', default: '20' },
    plan: { type: 'string' },
  },
});

const keys = 10_000;
const rounds = 3;
const seconds = { round: 3, settling: 3, idle: 4 };
const script = fileURLToPath(new URL('peers/load.lua', import.meta.url));

interface System {
  readonly name: () => string;
  readonly start: (lab: Lab) => Promise<HttpStore>;
}

const systems: Readonly<Record<string, System>> = {
  plan: {
    name: () => values.plan ?? '`paxos.ir --machines 3`',
    start: (lab) => lab.serve(values.plan ? resolve(values.plan) : lab.optimizePaxos(3)),
  },
  original: { name: () => '`paxos.ir`', start: (lab) => lab.serve('paxos.ir') },
  dragonboat: {
    name: () => `dragonboat ${versionOf('dragonboat')}`,
    start: (lab) => startMinimal(lab, 'dragonboat'),
  },
  hashicorp: {
    name: () => `hashicorp/raft ${versionOf('hashicorp')}`,
    start: (lab) => startMinimal(lab, 'hashicorp'),
  },
  etcd: { name: () => `etcd ${versionOf('etcd')}`, start: startEtcd },
};

/** Figures by the title of their column. */
type Figures = Readonly<Record<string, number>>;

function writeRequests(lab: Lab, { put, get }: HttpStore): string {
  const requests = Array.from({ length: keys }, (_, key) => [
    put(key, String(key).padStart(Number(values.bytes), 'v')),
    get(key),
  ]);
  const file = join(lab.folder, 'requests');
  writeFileSync(
    file,
    requests
      .flat()
      .map(({ path, body }) => `${path} ${body}\n`)
      .join(''),
  );
  return file;
}

async function load(store: HttpStore, requests: string, connections: string, duration: number) {
  const headers = Object.entries(store.headers).flatMap((each) => ['-H', each.join(': ')]);
  const flags = ['-t1', `-c${connections}`, `-d${duration}s`, '--timeout', '10s', '-s', script];
  const url = `http://127.0.0.1:${store.port}`;
  const before = usageOf(store.pids);
  const { stdout } = await promisify(execFile)('wrk', [...flags, ...headers, url, '--', requests]);
  const after = usageOf(store.pids);
  const summary = stdout.trimEnd().replace(/.*\n/s, '').split('\t').map(Number);
  const [served = 0, failed = 0, elapsed = 0, p50 = 0, p99 = 0] = summary;
  return {
    'Requests/s': served / elapsed,
    'Median in ms': p50,
    '99th percentile in ms': p99,
    'CPU µs per request': (1e6 * (after.cpuSeconds - before.cpuSeconds)) / served,
    'Writes per request': (after.writes - before.writes) / served,
    Failed: failed,
  };
}

async function measure(lab: Lab, store: HttpStore): Promise<Figures> {
  await sleep(1000 * seconds.settling);
  const before = usageOf(store.pids);
  await sleep(1000 * seconds.idle);
  const idle = usageOf(store.pids);
  const figures: Record<string, number> = {
    Processes: idle.processes,
    'Idle MB': idle.megabytes,
    'Idle cores': (idle.cpuSeconds - before.cpuSeconds) / seconds.idle,
  };
  const requests = writeRequests(lab, store);
  await load(store, requests, '256', Number(values.warmup));
  for (const connections of values.connections.split(',')) {
    const all: Figures[] = [];
    while (all.length < rounds) all.push(await load(store, requests, connections, seconds.round));
    for (const [title, each] of columnsOf(all)) {
      figures[`${title}, ${connections} connections`] = (title === 'Failed' ? sum : median)(each);
    }
  }
  return figures;
}

function columnsOf(all: readonly Figures[]): readonly (readonly [string, number[]])[] {
  return Object.keys(at(all, 0)).map((title) => [title, all.map((each) => each[title] ?? 0)]);
}

const sides = values.systems.split(',').map((name) => ({
  system: defined(systems[name], `${name} is one of ${Object.keys(systems).join(', ')}`),
  turns: [] as Figures[],
}));
for (let turn = 0; turn < Number(values.turns); turn++) {
  for (const { system, turns } of sides) {
    await Lab.run(async (lab) => void turns.push(await measure(lab, await system.start(lab))));
    console.log(system.name(), turns.at(-1));
  }
}
const record = startRecording('peers');
for (const { system, turns } of sides) {
  record({ System: system.name(), Runs: turns.length, ...Object.fromEntries(columnsOf(turns)) });
}
record({ Note: `${values.bytes}-byte values, ${values.warmup} s of warm-up.` });
