/**
 * The Rust host among Node processes. The suites in `test/service/runtime` and `test/service/migrate` that take an
 * engine cover attacks, faulty networks, damaged folders and migration.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { defined } from '../../../src/base/assert.ts';
import { defaultExecLimits } from '../../../src/engine/exec/node-code.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import type { DeploymentOptions } from '../../../src/service/runtime/supervisor/deployment-options.ts';
import { parsePeers } from '../../../src/service/wire/peers.ts';
import { printAddress } from '../../../src/service/wire/stream.ts';
import { engineCache } from '../../../src/tools/cli/input/dfir-engine.ts';
import { compiledPath } from '../../support/compiled.ts';
import { groupedVoting } from '../../support/grouped.ts';
import { integration } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from '../../tools/cli/support.ts';
import { compartmentalized, optimized } from '../migrate/support.ts';
import { FaultCluster } from '../runtime/faults/fault-cluster.ts';
import { TestCluster } from '../runtime/support/cluster.ts';
import { programOf } from '../runtime/support/values.ts';
import { binaryOf, type Engines, runningOn } from './support/binaries.ts';

const seed = 30;
const entry = compiledPath('src/service/runtime/host-process.ts');

test(
  `an optimized Paxos on both engines stays linearizable (seed ${seed})`,
  integration,
  async () => {
    const { program } = await optimized(shippedText('paxos'), compartmentalized);
    // Small limits make fragments, snapshots and acknowledgements common.
    const limits = { ...defaultRuntimeLimits, frameBytesMax: 256, logBytesMax: 4096, ackEvery: 8 };
    const deployment = { limits, startMs: 300_000, ...(await runningOn('both', program)) };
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
    await cluster.progress();
    const { domains, nodes } = cluster.supervisor.topology;
    const split = domains.filter((domain) => domain.nodes.length > 1 && domain.member < 2);
    expect(split.length).toBeGreaterThan(1);
    for (const domain of split) {
      const siblings = domain.nodes.map((index) => defined(nodes[index], 'a node').name);
      const [first = '', ...others] = siblings;
      const pausesOf = (name: string): number => cluster.node(name).status?.counters.pauses ?? 0;
      const before = pausesOf(first);
      cluster.signal(others.at(-1) ?? '', 'SIGSTOP');
      await cluster.until(() => pausesOf(first) > before);
      await cluster.progress();
      cluster.signal(others.at(-1) ?? '', 'SIGCONT');
      for (const name of siblings.slice(0, 2)) {
        const { pid } = cluster.node(name);
        cluster.signal(name, 'SIGKILL');
        await cluster.progress();
        await cluster.until(() => cluster.isHealthy && cluster.node(name).pid !== pid);
      }
      const incarnations = siblings.map((name) => cluster.node(name).incarnation);
      expect(new Set(incarnations).size).toBe(1);
      expect(incarnations[0]).toBeGreaterThan(0);
    }
    await cluster.restartAll();
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
    expect(cluster.supervisor.failures).toEqual([]);
    expect(cluster.nodes.filter(({ status }) => status?.counters.malformed !== 0)).toEqual([]);
  },
);

test.for(['dfir', 'both'] as const)(
  'the engines (%s) route to groups alike',
  integration,
  async (engines) => {
    const program = programOf(groupedVoting);
    const cluster = new TestCluster(program, entry, await runningOn(engines, program));
    onTestFinished(() => cluster.remove());
    await cluster.start();
    for (const [id, key] of [0, 1, -1, 4].entries()) {
      const request = { channel: 'request', fact: [0, id, key], members: 1 };
      const reply = await cluster.request(request, { channel: 'reply', client: 0, id });
      expect(reply).toEqual([id, key]);
    }
    await cluster.until((nodes) => nodes.every(({ status }) => (status?.counters.sent ?? 0) >= 2));
  },
);

const storeText = `
role client external
role server {
  durable relation cell(k: int, v: string)
  relation written(k: int)
  relation asked(c: client, id: int, k: int, v: string)
  relation waiting(c: client, id: int)
  written(k) :- put(_, _, k, _)
  cell(k, v) :+ put(_, _, k, v)
  cell(k, v) :+ cell(k, v), !written(k)
  asked(c, id, k, v) :+ put(c, id, k, v)
  answer@c(id, v) :~ asked(c, id, k, v), stable cell(k, v)
  answer@c(id, v) :~ get(c, id, k), cell(k, v)
  share@c(id, 100 / n) :~ divide(c, id, n)
  waiting(c, id) :+ wait(c, id)
  waiting(c, id) :+ waiting(c, id), !late(c, id)
  relation late(c: client, id: int)
  late(c, id) :- after 50 since waiting(c, id)
  answer@c(id, "late") :~ late(c, id)
}
channel put(c: client, id: int, k: int, v: string): client -> server
channel get(c: client, id: int, k: int): client -> server
channel divide(c: client, id: int, n: int): client -> server
channel wait(c: client, id: int): client -> server
channel answer(id: int, v: string): server -> client
channel share(id: int, n: int): server -> client
`;
const store = programOf(storeText, 'store');
let lastId = 0;

async function storeOn(engines: Engines, options: Partial<DeploymentOptions> = {}) {
  const cluster = new TestCluster(store, entry, {
    ...options,
    ...(await runningOn(engines, store)),
  });
  onTestFinished(() => cluster.remove());
  const call = async (channel: string, ...args: Fact) => {
    const id = ++lastId;
    const reply = { channel: channel === 'divide' ? 'share' : 'answer', client: 0, id };
    return (await cluster.request({ channel, fact: [0, id, ...args], members: 1 }, reply))[1];
  };
  return { cluster, call, folder: join(cluster.folder, 'data/server-0/server-0') };
}

describe('a single node', integration, () => {
  test.each(['group', 'each', 'none'] as const)(
    'each engine resumes the logs and snapshots of the other, with durability %s',
    async (durability) => {
      const limits = { ...defaultRuntimeLimits, logBytesMax: 1000 };
      const { cluster, call, folder } = await storeOn('both', { durability, limits });
      await cluster.start();
      const written = new Map<number, string>();
      const snapshots = () => readdirSync(folder).filter((name) => name.startsWith('snapshot-'));
      for (let life = 0; life < 3; life++) {
        const before = snapshots();
        for (let put = 0; put < 40; put++) {
          const [key, value] = [5 * life + (put % 10), `é ${life} ${put}`];
          written.set(key, `${await call('put', key, value)}`);
        }
        expect(snapshots()).not.toEqual(before);
        process.kill(cluster.pidOf('server'), 'SIGKILL');
        await cluster.until(([server]) => server?.restarts === life + 1 && server.phase === 'up');
        for (const [key, value] of written) expect(await call('get', key)).toBe(value);
      }
      expect(cluster.supervisor.nodes[0]?.status).toMatchObject({ starts: 4, incarnation: 3 });
    },
  );

  test.each(['group', 'each', 'none'] as const)(
    'no answer leaves before the write that it depends on, with durability %s',
    async (durability) => {
      const { cluster, call } = await storeOn('dfir', { durability });
      await cluster.start();
      await call('put', 1, 'a');
      // The system kills the process at its next write to a file, so only its successor can answer.
      execFileSync('prlimit', ['--fsize=1', '--core=0', `--pid=${cluster.pidOf('server')}`]);
      expect(await call('put', 1, 'b')).toBe('b');
      expect(cluster.events).toContain('server exited: SIGXFSZ');
    },
  );

  test('both engines tell a folder from its copy', async () => {
    const { cluster, folder } = await storeOn('both');
    await cluster.start();
    let restarts = 0;
    const isCopyAfterRestart = async (): Promise<unknown> => {
      restarts += 1;
      process.kill(cluster.pidOf('server'), 'SIGKILL');
      await cluster.until(([server]) => server?.restarts === restarts && server.phase === 'up');
      return JSON.parse(readFileSync(join(folder, 'node.json'), 'utf8')).isCopy;
    };
    // The engines take turns, and a round has three steps, so each engine gets every step once.
    for (let round = 0; round < 2; round++) {
      expect(await isCopyAfterRestart()).toBe(false);
      rmSync(join(folder, 'origin'));
      expect(await isCopyAfterRestart()).toBe(true);
      writeFileSync(join(folder, 'vouched'), '');
      expect(await isCopyAfterRestart()).toBe(false);
    }
  });

  test('has the metrics and the status of a Node process', async () => {
    const observe = async (engines: Engines) => {
      const { cluster, call } = await storeOn(engines);
      await cluster.start();
      expect([await call('put', 1, 'a'), await call('wait')]).toEqual(['a', 'late']);
      const peers = parsePeers(readFileSync(join(cluster.folder, 'peers.json'), 'utf8'), [
        'server',
      ]);
      const address = peers.kind === 'ok' ? peers.value.get('server')?.metrics : null;
      const get = (path: string) =>
        fetch(`http://${printAddress(defined(address, 'listed'))}${path}`);
      const text = await (await get('/metrics')).text();
      execFileSync('promtool', ['check', 'metrics'], { input: text });
      expect(text).toMatch(/^compart_timer_events_total{node="server"} [1-9]/m);
      const pages = ['/healthz', '/readyz?x', '/readyz/links', '/other'].map(async (path) => {
        const response = await get(path);
        return [response.status, await response.text()];
      });
      const status = cluster.supervisor.nodes[0]?.status;
      const lines = text
        .split('\n')
        .filter((line) => line !== '' && !/_duration_seconds_/.test(line));
      const reported = await cluster.supervisor.metrics();
      return {
        pages: await Promise.all(pages),
        lines: lines.map((line) => line.replace(/} .*/, '}')),
        buckets: text.match(/^compart_batch_duration_seconds_.*}/gm),
        reported: reported.map(({ name, help, type }) => ({ name, help, type })),
        fields: Object.keys({ ...status, ...status?.counters }).sort(),
      };
    };
    expect(await observe('dfir')).toEqual(await observe('node'));
  });

  test('reports a fault as a Node process does, and stops if so configured', async () => {
    const observe = async (engines: Engines) => {
      const limits = { ...defaultRuntimeLimits, exec: defaultExecLimits };
      const { cluster, call } = await storeOn(engines, {
        limits,
        batching: 'none',
      });
      await cluster.start();
      expect(await call('divide', 5)).toBe(20);
      void call('divide', 0);
      await cluster.until(([server]) => server?.phase === 'failed');
      return cluster.supervisor.failures;
    };
    expect(await observe('dfir')).toEqual(await observe('node'));
  });

  test('refuses a port that is taken, and a folder that another process has locked', async () => {
    const server = createServer();
    onTestFinished(() => void server.close());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    const refused = await storeOn('dfir', { portBase: port });
    expect(await refused.cluster.supervisor.start()).toEqual({
      kind: 'port',
      message: `server: 127.0.0.1:${port} is taken by another process (EADDRINUSE)`,
    });
    const { cluster, folder } = await storeOn('node');
    await cluster.start();
    const flags = ['--name=server', `--folder=${folder}`, '--peers', 'peers.json', '--insecure'];
    const second = spawnSync(await binaryOf(store), flags, {
      cwd: cluster.folder,
      encoding: 'utf8',
    });
    expect(second.status).toBe(4);
    expect(JSON.parse(second.stderr).msg).toContain(`in use by process ${cluster.pidOf('server')}`);
  });
});

test('`run` builds the engine, and runs every node on it', integration, async () => {
  freshFolder();
  const engine = 'dfir';
  const argv = ['run', 'voting.ir', '--engine', engine, '--clients', '256', '--for', '2', '--json'];
  const { status, out } = await runProcess(argv);
  const document = JSON.parse(out);
  expect([status, document]).toMatchObject([0, { engine, failures: [], measured: { killed: [] } }]);
  expect(document.measured.load.answered).toBeGreaterThan(0);
  // No Node.js process is this small.
  const isSmall = ({ residentBytes }: { residentBytes: number }) => residentBytes < 30 << 20;
  expect(document.measured.nodes.map(isSmall)).toEqual([true, true, true, true]);
});

test('the unit tests of the crate pass', integration, async () => {
  freshFolder();
  expect((await run('emit', 'voting.ir', '--format', 'dfir', '--out', 'project')).status).toBe(0);
  // The release profile reuses the compiled dependencies.
  const profile = ['--release', '--config', 'profile.release.package.compart-host.opt-level=0'];
  const target = ['--target-dir', join(engineCache(), 'target')];
  const args = [
    'test',
    '--locked',
    '--quiet',
    '--lib',
    '-p',
    'compart-host',
    ...profile,
    ...target,
  ];
  const output = execFileSync('cargo', args, { cwd: 'project', encoding: 'utf8' });
  expect(output).toMatch(/test result: ok\. [1-9]/);
});
