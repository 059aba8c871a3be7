/**
 * Compares Paxos, original and plan, with what users would pick instead: etcd, and minimal servers
 * over hashicorp/raft and dragonboat. One load generator reaches all of them over HTTP and JSON, with
 * the workload of `paxos.ir`: half puts and half linearizable gets, over 100 keys. All flush to disk.
 * They take turns under load, so each has the same cores. Go builds the peers from `bench/peers`.
 *
 *     npm run build && npx tsx bench/peers.ts [--plan FILE] [--clients 256] [--bytes 16]
 *       [--warmup 20] [--seconds 4] [--rounds 5]
 *
 * docs/results.md says what each system does in addition.
 */
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { at } from '../src/base/assert.ts';
import { sum } from '../src/base/collections.ts';
import { CpuMeter } from '../src/service/measure/cpu-meter.ts';
import { median } from '../src/service/measure/statistics.ts';
import { currentCommit } from './commit.ts';
import { type HttpLoad, type HttpStore, Lab, loadFor } from './http-service.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { startEtcd, startMinimal, versionOf } from './peers/clusters.ts';

const { values } = parseArgs({
  options: {
    plan: { type: 'string' },
    clients: { type: 'string', default: '256' },
    bytes: { type: 'string', default: '16' },
    warmup: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '5' },
  },
});

const load: HttpLoad = {
  clients: Number(values.clients),
  bytes: Number(values.bytes),
  seconds: Number(values.seconds),
  hasGets: true,
};

/** The figures of one round. Rates are commands per second of CPU time or of real time. */
interface Round {
  readonly perCpuSecond: number;
  readonly withoutGateway: number;
  readonly perSecond: number;
  readonly loadedMs: number;
  readonly aloneMs: number;
  readonly failed: number;
}

async function measure(store: HttpStore): Promise<Round> {
  const meters = Array.from(store.metrics, ([name, address]) => ({
    name,
    meter: new CpuMeter(address),
  }));
  const sample = (): Promise<unknown> => Promise.all(meters.map(({ meter }) => meter.sample()));
  await sample();
  const began = performance.now();
  const { latenciesMs, failed } = await loadFor(store, load);
  const elapsedMs = performance.now() - began;
  await sample();
  const times = meters.map(({ name, meter: { seconds, restarts } }) => {
    if (seconds.kind === 'err') throw new Error(`no metrics of ${name}: ${seconds.error}`);
    if (restarts > 0) throw new Error(`${name} restarted`);
    return { name, seconds: seconds.value };
  });
  const rateOf = (some: typeof times) => latenciesMs.length / sum(some.map((each) => each.seconds));
  const alone = await loadFor(store, { ...load, clients: 1, seconds: 1 });
  return {
    perCpuSecond: rateOf(times),
    withoutGateway: rateOf(times.filter(({ name }) => name !== 'gateway')),
    perSecond: (1000 * latenciesMs.length) / elapsedMs,
    loadedMs: median(latenciesMs),
    aloneMs: median(alone.latenciesMs),
    failed: failed + alone.failed,
  };
}

const columns: readonly (readonly [string, keyof Round])[] = [
  ['Commands per CPU second', 'perCpuSecond'],
  ['The same, without the gateway', 'withoutGateway'],
  ['Commands per second', 'perSecond'],
  ['Median latency in ms', 'loadedMs'],
  ['The same, for one client', 'aloneMs'],
];

function cellOf(figures: readonly number[]): string {
  const [middle, least, most] = [median(figures), Math.min(...figures), Math.max(...figures)].map(
    (figure) => Number(figure.toPrecision(3)).toLocaleString('en-US'),
  );
  return `${middle} (${least} to ${most})`;
}

await Lab.run(async (lab) => {
  const plan = values.plan === undefined ? lab.optimizePaxos() : resolve(values.plan);
  const sides = [
    { name: '`paxos.ir`', store: await lab.startPaxos('original', 'paxos.ir') },
    { name: 'its plan', store: await lab.startPaxos('plan', plan) },
    { name: `etcd ${versionOf('etcd')}`, store: await startEtcd(lab) },
    {
      name: `hashicorp/raft ${versionOf('hashicorp')}`,
      store: await startMinimal(lab, 'hashicorp'),
    },
    { name: `dragonboat ${versionOf('dragonboat')}`, store: await startMinimal(lab, 'dragonboat') },
  ].map((side) => ({ ...side, rounds: [] as Round[] }));
  for (const { store } of sides) await loadFor(store, { ...load, seconds: Number(values.warmup) });
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const turn of sides.keys()) {
      const { store, rounds } = at(sides, (round + turn) % sides.length);
      rounds.push(await measure(store));
    }
  }
  console.log(headerLines(['System', 'Processes', ...columns.map(([label]) => label), 'Failed']));
  for (const { name, store, rounds } of sides) {
    const cells = columns.map(([, figure]) => cellOf(rounds.map((each) => each[figure])));
    const failed = sum(rounds.map((each) => each.failed));
    console.log(tableLine([name, `${store.metrics.size}`, ...cells, `${failed}`]));
  }
  const settings = `${load.clients} clients, ${load.bytes}-byte values, ${availableParallelism()} cores`;
  const rounds = `the median and the range of ${values.rounds} rounds of ${load.seconds} s`;
  console.log(`\nCommit ${currentCommit()}; ${settings}; ${rounds}.`);
});
