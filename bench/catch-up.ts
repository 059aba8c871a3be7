/**
 * Measures how replica 2 catches up while eight clients keep writing: first from an empty disk, and
 * then from one on which every key is outdated. Last, all replicas restart. During a catch-up, no
 * client should wait for more than 1 s, and no other replica should grow by more than half.
 *
 *     npm run build && npx tsx bench/catch-up.ts [--log paxos] [--keys 1000000]
 */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { rangeStore, StoreCluster } from './catch-up/cluster.ts';
import { type Phase, type ReplicaUse, restartReplicas, runCatchUp } from './catch-up/scenario.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values } = parseArgs({
  options: {
    log: { type: 'string', default: 'paxos' },
    keys: { type: 'string', default: '1000000' },
  },
});

function useText({ startBytes, peakBytes, cpuSeconds }: ReplicaUse): string {
  const [start, peak] = [startBytes, peakBytes].map((bytes) => Math.round(bytes / 2 ** 20));
  return `${start} to ${peak} MiB, ${cpuSeconds.toFixed(1)} s CPU`;
}

function printPhase(name: string, { seconds, answers, longestWaitMs, replicas }: Phase): void {
  const figures = [`${seconds.toFixed(1)} s`, answers, `${longestWaitMs.toFixed(0)} ms`];
  console.log(tableLine([name, ...figures, ...replicas.map(useText)]));
}

const keys = Number(values.keys);
const entry = new URL('../dist/src/service/runtime/host-process.js', import.meta.url);
const cluster = new StoreCluster(rangeStore(values.log), { entry: fileURLToPath(entry) });
process.once('exit', () => cluster.remove());
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
await cluster.start();
const replicas = ['replica 0', 'replica 1', 'replica 2'];
console.log(headerLines(['phase', 'time', 'answers', 'longest wait', ...replicas]));
for (const disk of ['empty', 'outdated']) {
  const { fill, catchUp, intact } = await runCatchUp(cluster, keys, disk);
  printPhase(`write ${keys} keys`, fill);
  printPhase(`catch up, ${disk} disk`, catchUp);
  if (intact !== keys) throw new Error(`only ${intact} of ${keys} keys have the right value`);
}
const seconds = await restartReplicas(cluster);
console.log(`\nAfter all replicas were killed, each answered within ${seconds.toFixed(1)} s.`);
process.exit(0);
