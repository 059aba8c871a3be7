/**
 * Compares the CPU time per put of Paxos, original and plan, with that of a 3-member etcd. All three
 * are reached over HTTP and JSON by one load generator, flush to disk, and use TLS between nodes.
 * They run side by side, and take turns under load. `etcd` must be on the PATH.
 *
 *     npm run build && npx tsx bench/etcd.ts [--plan FILE] [--clients 64] [--bytes 16]
 *       [--warmup 25] [--seconds 4] [--rounds 5]
 *
 * The puts go straight to etcd's leader, which is its best case. Its HTTP gateway is part of that
 * process, and ours is a process of its own. etcd also keeps every revision, and our store does not.
 */
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { at } from '../src/base/assert.ts';
import { sum } from '../src/base/collections.ts';
import { CpuMeter } from '../src/service/measure/cpu-meter.ts';
import { median } from '../src/service/measure/statistics.ts';
import {
  eventually,
  freePorts,
  type HttpStore,
  Lab,
  loopback,
  type PutLoad,
  post,
  putFor,
} from './http-service.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values } = parseArgs({
  options: {
    plan: { type: 'string' },
    clients: { type: 'string', default: '64' },
    bytes: { type: 'string', default: '16' },
    warmup: { type: 'string', default: '25' },
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '5' },
  },
});

const load: PutLoad = {
  clients: Number(values.clients),
  bytes: Number(values.bytes),
  seconds: Number(values.seconds),
};

async function startEtcd(lab: Lab): Promise<HttpStore> {
  const ports = await freePorts(6);
  const members = [0, 1, 2].map((member) => ({
    name: `etcd-${member}`,
    port: at(ports, member),
    peer: `https://127.0.0.1:${ports[3 + member]}`,
  }));
  for (const { name, port, peer } of members) {
    const url = `http://127.0.0.1:${port}`;
    lab.start(name, 'etcd', [
      `--name=${name}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=${members.map((each) => `${each.name}=${each.peer}`)}`,
      '--peer-auto-tls',
    ]);
  }
  const port = await eventually('etcd has a leader', async () => {
    for (const { port } of members) {
      const endpoint = { port, path: '/v3/maintenance/status', headers: {} };
      const { header, leader } = JSON.parse(await post(endpoint, '{}', false));
      if (header.member_id === leader) return port;
    }
    throw new Error('no member leads');
  });
  return {
    port,
    path: '/v3/kv/put',
    headers: {},
    body: (key, value) => JSON.stringify({ key: btoa(String(key)), value: btoa(value) }),
    metrics: new Map(members.map((each) => [each.name, loopback(each.port)])),
  };
}

/** Puts per second, and microseconds of CPU time per put. */
interface Window {
  readonly rate: number;
  readonly failed: number;
  readonly total: number;
  readonly busiest: number;
  readonly gateway: number;
  readonly nodesTotal: number;
  readonly busiestNode: number;
}

async function measure(store: HttpStore): Promise<Window> {
  const meters = Array.from(store.metrics, ([name, address]) => ({
    name,
    meter: new CpuMeter(address),
  }));
  const sample = (): Promise<unknown> => Promise.all(meters.map(({ meter }) => meter.sample()));
  await sample();
  const began = performance.now();
  const { answeredAt, failed } = await putFor(store, load);
  const rate = (1000 * answeredAt.length) / (performance.now() - began);
  await sample();
  const times = meters.map(({ name, meter: { seconds, restarts } }) => {
    if (seconds.kind === 'err') throw new Error(`no metrics of ${name}: ${seconds.error}`);
    if (restarts > 0) throw new Error(`${name} restarted`);
    return { name, us: (1e6 * seconds.value) / answeredAt.length };
  });
  const nodes = times.flatMap(({ name, us }) => (name === 'gateway' ? [] : [us]));
  const gateway = times.find(({ name }) => name === 'gateway')?.us ?? 0;
  const [nodesTotal, busiestNode] = [sum(nodes), Math.max(...nodes)];
  const [total, busiest] = [nodesTotal + gateway, Math.max(busiestNode, gateway)];
  return { rate, failed, total, busiest, gateway, nodesTotal, busiestNode };
}

const rows: readonly (readonly [string, keyof Window])[] = [
  ['CPU per put in µs, all processes', 'total'],
  ['busiest process', 'busiest'],
  ['gateway', 'gateway'],
  ['all nodes without the gateway', 'nodesTotal'],
  ['busiest node without the gateway', 'busiestNode'],
  ['puts per second', 'rate'],
  ['failed requests', 'failed'],
];

const [version = 'etcd'] = execFileSync('etcd', ['--version'], { encoding: 'utf8' }).split('\n');

await Lab.run(async (lab) => {
  const plan = values.plan === undefined ? lab.optimizePaxos() : resolve(values.plan);
  const sides = [
    { name: 'original', store: await lab.startPaxos('original', 'paxos.ir') },
    { name: 'plan', store: await lab.startPaxos('plan', plan) },
    { name: version.replace(' Version:', ''), store: await startEtcd(lab) },
  ].map((side) => ({ ...side, windows: [] as Window[] }));
  for (const { store } of sides) await putFor(store, { ...load, seconds: Number(values.warmup) });
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const turn of sides.keys()) {
      const { store, windows } = at(sides, (round + turn) % sides.length);
      windows.push(await measure(store));
    }
  }
  const settings = `${load.clients} clients, ${load.bytes}-byte values, ${availableParallelism()} cores`;
  console.log(
    `${settings}; median (least to most) of ${values.rounds} rounds of ${load.seconds} s\n`,
  );
  console.log(
    headerLines(['', ...sides.map((side) => `${side.name}, ${side.store.metrics.size} processes`)]),
  );
  for (const [label, figure] of rows) {
    const cells = sides.map(({ windows }) => {
      const all = windows.map((each) => Math.round(each[figure]));
      const most = Math.max(...all);
      return most === 0 ? 'none' : `${Math.round(median(all))} (${Math.min(...all)} to ${most})`;
    });
    console.log(tableLine([label, ...cells]));
  }
});
