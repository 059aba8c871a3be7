/** Nodes that share their processes: what they share, and what fails together. */

import { mkdtempSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { groupBy } from '../../../../src/base/collections.ts';
import { lockHolder } from '../../../../src/service/runtime/folder-lock.ts';
import { colocate, HostPool } from '../../../../src/service/runtime/supervisor/colocation.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { soak } from '../../../support/tiers.ts';
import { freshFolder, run } from '../../../tools/cli/support.ts';
import { served, start } from '../../client/deployment.ts';
import { isAlive } from '../support/cluster.ts';
import { type PaxosForm, paxosAs } from '../support/paxos.ts';
import { FaultCluster } from './fault-cluster.ts';
import { FaultyDisk } from './faulty-disk.ts';

const seed = 81;
const hostEntry = compiledPath('src/service/runtime/host-process.ts');

async function started(form: PaxosForm, entry = hostEntry): Promise<FaultCluster> {
  const program = await paxosAs(form);
  const folder = mkdtempSync(join(tmpdir(), 'compart-hosts-'));
  const hostOf = new HostPool({ folder, entry, execArgv: [] }).place(colocate(program));
  const deployment = { folder, hostOf };
  const cluster = new FaultCluster({
    program,
    entry,
    seed,
    clients: 12,
    network: false,
    deployment,
  });
  onTestFinished(() => cluster.remove());
  await cluster.start();
  return cluster;
}

function openFiles(pid: number): readonly string[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      return [readlinkSync(`/proc/${pid}/fd/${fd}`)];
    } catch {
      // It has been closed meanwhile.
      return [];
    }
  });
}

/** Returns the addresses of both ends of each TCP socket of a process. */
function socketsOf(pid: number): readonly { readonly own: string; readonly peer: string }[] {
  const files = openFiles(pid);
  const rows = readFileSync(`/proc/${pid}/net/tcp`, 'utf8').split('\n');
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter((fields) => files.includes(`socket:[${fields[9]}]`))
    .map(([, own = '', peer = '']) => ({ own, peer }));
}

function connectionsToItself(pid: number): number {
  const sockets = socketsOf(pid);
  return sockets.filter(({ own, peer }) => sockets.some((s) => s.own === peer && s.peer === own))
    .length;
}

test(`Paxos runs on three hosts, with no socket inside one (seed ${seed})`, async () => {
  const cluster = await started('original');
  await cluster.progress();
  const hosts = groupBy(cluster.nodes, ({ pid }) => pid ?? -1);
  expect(Array.from(hosts.values(), (nodes) => nodes.map(({ identity }) => identity.name))).toEqual(
    [
      ['store:0', 'proposer:0', 'acceptor:0'],
      ['store:1', 'proposer:1', 'acceptor:1'],
      ['store:2', 'acceptor:2'],
    ],
  );
  const pids = [...hosts.keys()];
  for (const pid of pids) expect(socketsOf(pid).length).toBeGreaterThan(10);
  expect(pids.map(connectionsToItself)).toEqual([0, 0, 0]);
  expect(await cluster.finish()).toEqual([]);
  expect(pids.filter(isAlive)).toEqual([]);
});

test.for(['original', 'plan'] as const)(
  `the %s loses nothing when its hosts hang and die under load (seed ${seed})`,
  soak,
  async (form) => {
    const cluster = await started(form);
    const hosts = ['store:0', 'store:1', 'store:2'];
    for (const victims of [...hosts.map((host) => [host]), hosts]) {
      await cluster.progress();
      const pids = victims.map((name) => cluster.node(name).pid);
      for (const name of victims) cluster.signal(name, 'SIGSTOP');
      if (victims.length === 1) await cluster.progress();
      for (const name of victims) cluster.signal(name, 'SIGKILL');
      await cluster.until(() => cluster.nodes.every(({ pid }) => !pids.includes(pid)));
      await cluster.until(() => cluster.isHealthy);
      expect(new Set(cluster.nodes.map(({ pid }) => pid)).size).toBe(3);
    }
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
  },
);

test(
  `a node whose disk fails leaves its host, and the others go on (seed ${seed})`,
  soak,
  async () => {
    const disk = new FaultyDisk();
    const cluster = await started('original', disk.entry);
    const pid = cluster.node('acceptor:0').pid ?? -1;
    const folder = join(cluster.folder, 'data/acceptor-0/acceptor-0');
    const held = () => [lockHolder(folder), openFiles(pid).some((file) => file.startsWith(folder))];
    expect(held()).toEqual([pid, true]);
    disk.fail({ match: 'data/acceptor-0/', call: 'write', code: 'EIO' });
    await cluster.until(() => cluster.node('acceptor:0').phase === 'failed');
    expect(held()).toEqual([null, false]);
    await cluster.progress();
    expect(cluster.node('store:0')).toMatchObject({ pid, phase: 'up', restarts: 0 });
    expect(await cluster.finish()).toEqual([]);
  },
);

test('a scrape ends although its group is removed meanwhile', soak, async () => {
  const cluster = await started('original');
  cluster.signal('store:0', 'SIGSTOP');
  const scraped = cluster.supervisor.metrics();
  cluster.supervisor.killAll();
  expect(JSON.stringify(await scraped)).not.toContain('"store:0"');
});

function pidsOf(...groups: readonly string[]): readonly number[] {
  const nodes: { pid: number }[] = groups.flatMap(
    (group) => JSON.parse(readFileSync(`data/groups/${group}/deployment.json`, 'utf8')).nodes,
  );
  return [...new Set(nodes.map(({ pid }) => pid))].toSorted();
}

test('the thread of a class needs no socket to reach its host', soak, async () => {
  freshFolder();
  writeFileSync(
    'count.ts',
    'export default class Count { private n = 0; next(): number { return ++this.n; } }',
  );
  const { post } = await served('count.ts', '--tolerate=1');
  expect(await post('next', { key: 'a' })).toMatchObject({ result: 1 });
  expect(pidsOf('g2').map(connectionsToItself)).toEqual([0, 0, 0]);
});

test(
  '`apply` starts groups inside the hosts that exist, and frees the old ones',
  soak,
  async () => {
    freshFolder();
    const { post, output } = await served('raft.ir');
    expect(output()).toContain('3 processes for 11 nodes');
    const pids = pidsOf('g1', 'g2');
    await post('put', { k: 1, v: 'hello' });
    const applied = await run('apply', 'raft.ir', '--folder=data', '--groups=2', '--replace=g2');
    expect(applied).toMatchObject({ status: 0 });
    expect(await post('get', { k: 1 })).toMatchObject({ v: 'hello' });
    expect(pidsOf('g1', 'g3', 'g4')).toEqual(pids);
    // The controller stops a group after it has left the catalog, which is when `apply` returns.
    const ofOld = () => pids.flatMap(openFiles).filter((file) => file.includes('/groups/g2/'));
    await expect.poll(ofOld, { timeout: 60_000 }).toEqual([]);
  },
);

test('a group gets hosts of its own if the others have no room, and keeps them', soak, async () => {
  freshFolder();
  // An empty host already takes more than a third of this heap.
  const env = { NODE_OPTIONS: '--max-old-space-size=160 --max-semi-space-size=1' };
  const first = await start(['run', 'raft.ir', '--folder=data'], /logs and data/, '', env);
  expect(pidsOf('g1', 'g2')).toHaveLength(6);
  await first.stop();
  await served('raft.ir');
  expect(pidsOf('g1', 'g2')).toHaveLength(6);
});
