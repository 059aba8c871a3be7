/** Real processes on loopback: replies, kill -9, graceful stops and cleanup. */

import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { defaultExecLimits } from '../../../src/engine/exec/node-code.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { divergenceCause } from '../../../src/language/ir/rejection.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import type { DeploymentOptions } from '../../../src/service/runtime/supervisor/deployment-options.ts';
import { systemClock } from '../../../src/service/wire/event-loop.ts';
import { RunView } from '../../../src/tools/cli/commands/run/view.ts';
import { compiledPath } from '../../support/compiled.ts';
import { root } from '../../support/files.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { isAlive, TestCluster } from './support/cluster.ts';
import { paxosAs, valueInReply } from './support/paxos.ts';
import { programOf } from './support/values.ts';

const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let current: TestCluster | null = null;

afterEach(() => {
  current?.remove();
  current = null;
});

const source = (path: string): string => readFileSync(join(root, path), 'utf8');

async function started(
  program: string | Program,
  options: Partial<DeploymentOptions> = {},
): Promise<TestCluster> {
  const loaded = typeof program === 'string' ? programOf(program) : program;
  const cluster = new TestCluster(loaded, nodeEntry, options);
  current = cluster;
  await cluster.start();
  return cluster;
}

let ids = 0;

function vote(cluster: TestCluster): Promise<Fact> {
  ids += 1;
  const client = ids % 16;
  return cluster.request(
    { channel: 'req', fact: [client, ids, `payload ${ids}`], members: 1 },
    { channel: 'reply', client, id: ids },
  );
}

async function expectNothingLeft(cluster: TestCluster): Promise<void> {
  const { killed, pids } = await cluster.stop();
  expect(killed).toEqual([]);
  expect(pids.length).toBeGreaterThan(0);
  expect(pids.filter(isAlive)).toEqual([]);
}

describe.each([
  ['voting', 'protocols/voting.ir', {}],
  ['a plan of voting', 'test/data/runtime/voting.plan.ir', {}],
  ['a plan of voting, unbatched', 'test/data/runtime/voting.plan.ir', { batching: 'none' }],
] as const)('%s', (name, path, options) => {
  test(
    'answers, survives a killed process, and stops',
    soakUnless(name === 'a plan of voting'),
    async () => {
      const cluster = await started(source(path), options);
      const before = await Promise.all(Array.from({ length: 20 }, () => vote(cluster)));
      expect(before.map(([, text]) => text)).toEqual(before.map(([id]) => `payload ${id}`));
      const target = cluster.supervisor.nodes.find(
        ({ identity }) => identity.role === 'participant',
      );
      const name = target?.identity.name ?? '';
      const pid = cluster.pidOf(name);
      process.kill(pid, 'SIGKILL');
      await cluster.until((nodes) =>
        nodes.every(
          (node) => node.phase === 'up' && (node.identity.name !== name || node.pid !== pid),
        ),
      );
      // Whatever was lost with the process, later commands get through.
      const after = await Promise.all(Array.from({ length: 10 }, () => vote(cluster)));
      expect(after).toHaveLength(10);
      await expectNothingLeft(cluster);
    },
  );
});

async function put(cluster: TestCluster, key: number, value: string): Promise<void> {
  ids += 1;
  await cluster.request(
    { channel: 'put', fact: [1, ids, key, value], members: 2 },
    { channel: 'done', client: 1, id: ids },
  );
}

async function get(cluster: TestCluster, key: number): Promise<string> {
  ids += 1;
  const answer = await cluster.request(
    { channel: 'get', fact: [1, ids, key], members: 2 },
    { channel: 'value', client: 1, id: ids },
  );
  return valueInReply('value', answer);
}

test('a hung process is killed and started again', soak, async () => {
  const cluster = await started(source('test/data/runtime/voting.plan.ir'), { leaseMs: 4000 });
  const pid = cluster.pidOf('leaderAsk/1');
  process.kill(pid, 'SIGSTOP');
  await cluster.until((nodes) => nodes.some(({ restarts }) => restarts === 1));
  await cluster.until((nodes) => nodes.every(({ phase }) => phase === 'up'));
  expect(isAlive(pid)).toBe(false);
  await vote(cluster);
  await expectNothingLeft(cluster);
});

describe.each([
  ['paxos', 'original', 'none'],
  ['a plan of paxos', 'plan', 'group'],
] as const)('%s', (_, form, durability) => {
  test('loses no acknowledged write when a member of each role is killed', soak, async () => {
    const cluster = await started(await paxosAs(form), { durability });
    await put(cluster, 1, 'first');
    expect(await get(cluster, 1)).toBe('first');
    for (const [at, name] of ['acceptor:0', 'proposer:0', 'store:1'].entries()) {
      process.kill(cluster.pidOf(name), 'SIGKILL');
      await put(cluster, 2 + at, `while ${name} is away`);
      expect(await get(cluster, 1)).toBe('first');
      await cluster.until((nodes) => nodes.every(({ phase }) => phase === 'up'));
    }
    expect(await get(cluster, 3)).toBe('while proposer:0 is away');
    // All processes of the member restart as its next incarnation.
    await cluster.until((nodes) =>
      nodes
        .filter(({ identity }) => identity.role.startsWith('proposer') && identity.member === 0)
        .every(({ incarnation }) => incarnation === 1),
    );
    await expectNothingLeft(cluster);
    const data = readdirSync(join(cluster.folder, 'data'));
    expect(data).toContain('acceptor-0');
  });
});

const store = `
role client external
role server {
  durable relation cell(k: int, v: string)
  cell(k, v) :- put(_, _, k, v)
  persist cell
  done@c(id) :~ put(c, id, k, v), stable cell(k, v)
  done@c(id) :~ waits(c, id, k, v), stable cell(k, v)
  relation waits(c: client, id: int, k: int, v: string)
  waits(c, id, k, v) :+ put(c, id, k, v)
  half@c(id, 100 / n) :~ divide(c, id, n)
}
channel put(c: client, id: int, k: int, v: string): client -> server
channel done(id: int): server -> client
channel divide(c: client, id: int, n: int): client -> server
channel half(id: int, n: int): server -> client
`;

test('if so configured, a program fault stops its process for good', async () => {
  const limits = { ...defaultRuntimeLimits, exec: defaultExecLimits };
  const cluster = await started(store, { limits });
  await cluster.request(
    { channel: 'divide', fact: [0, 1, 5], members: 1 },
    { channel: 'half', client: 0, id: 1 },
  );
  void cluster.request(
    { channel: 'divide', fact: [0, 2, 0], members: 1 },
    { channel: 'half', client: 0, id: 2 },
  );
  await cluster.until((nodes) => nodes.every(({ phase }) => phase === 'failed'));
  expect(cluster.supervisor.failures).toEqual([
    { kind: 'program', message: expect.stringMatching(/zero.*server, server\.\d/) },
  ]);
  await cluster.stop();
});

test('the faults that a node has survived are remembered after its process restarts', async () => {
  const cluster = await started(store);
  const divide = (id: number) =>
    cluster.request(
      { channel: 'divide', fact: [0, id, 0], members: 1 },
      { channel: 'half', client: 0, id },
    );
  void divide(1);
  await cluster.until(([server]) => server?.faults != null);
  process.kill(cluster.pidOf('server'), 'SIGKILL');
  await cluster.until(([server]) => server?.restarts === 1);
  expect(cluster.supervisor.nodes[0]?.faults?.latest).toMatch(/zero/);
  await cluster.stop();
});

test('acknowledged writes survive a restart of the deployment, and a corrupt log is refused', async () => {
  const cluster = await started(store);
  await cluster.request(
    { channel: 'put', fact: [0, 1, 7, 'kept'], members: 1 },
    { channel: 'done', client: 0, id: 1 },
  );
  await expectNothingLeft(cluster);
  const folder = join(cluster.folder, 'data/server-0/server-0');
  const text = (): string =>
    readdirSync(folder)
      .map((file) => readFileSync(join(folder, file), 'latin1'))
      .join();
  expect(text()).toContain('kept');
  const again = new TestCluster(programOf(store), nodeEntry, { folder: cluster.folder });
  // Two deployments in one folder would write to the same log.
  expect(() => new TestCluster(programOf(store), nodeEntry, { folder: cluster.folder })).toThrow(
    `in use by process ${process.pid}`,
  );
  await again.start();
  await again.stop();
  again.remove();
  expect(text()).toContain('kept');
  for (const file of readdirSync(folder).filter((name) => !name.endsWith('.json'))) {
    const bytes = readFileSync(join(folder, file));
    bytes[30] = (bytes[30] ?? 0) ^ 1;
    writeFileSync(join(folder, file), bytes);
  }
  const third = new TestCluster(programOf(store), nodeEntry, { folder: cluster.folder });
  expect(await third.supervisor.start()).toEqual({
    kind: 'log',
    message: expect.stringMatching(/server: .*corrupt at byte \d+.*leave this node stopped/),
  });
  third.remove();
});

test('a port in use is reported, and no process is left running', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
  const cluster = new TestCluster(programOf(store), nodeEntry, { portBase: port });
  current = cluster;
  expect(await cluster.supervisor.start()).toEqual({
    kind: 'port',
    message: `server: 127.0.0.1:${port} is taken by another process (EADDRINUSE)`,
  });
  expect(cluster.supervisor.nodes.map(({ pid }) => pid)).toEqual([null]);
  server.close();
});

test('all processes exit when the supervisor dies', soak, async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'compart-'));
  const file = join(scratch, 'parent.mjs');
  const program = join(scratch, 'program.json');
  writeFileSync(program, JSON.stringify(programOf(source('protocols/voting.ir'))));
  writeFileSync(
    file,
    `import { readFileSync } from 'node:fs';
       import { Supervisor } from '${compiledPath('src/service/runtime/supervisor/supervisor.ts')}';
       import { defaultDeploymentOptions } from '${compiledPath('src/service/runtime/supervisor/deployment-options.ts')}';
       const program = JSON.parse(readFileSync(${JSON.stringify(program)}, 'utf8'));
       const folder = ${JSON.stringify(join(scratch, 'orphans'))};
       const supervisor = new Supervisor(program, { ...defaultDeploymentOptions, folder });
       await supervisor.start();
       process.stdout.write(JSON.stringify(supervisor.nodes.map(({ pid }) => pid)) + '\\n');`,
  );
  const parent = spawn(process.execPath, [file], { stdio: ['ignore', 'pipe', 'inherit'] });
  const pids: readonly number[] = await new Promise((resolve) =>
    parent.stdout.once('data', (text) => resolve(JSON.parse(String(text)))),
  );
  expect(pids.filter(isAlive)).toHaveLength(4);
  parent.kill('SIGKILL');
  while (pids.some(isAlive)) {
    await new Promise<void>((resolve) => void systemClock.after(20, resolve));
  }
});

test('the supervisor reports a divergence once, even after an earlier fault', soak, async () => {
  // The server reports its own faults on the channel that the templates of a replica use.
  const cluster = await started(`role client external
    role server {
      replica_fault@me(cause) :~ req(_, _, cause)
      reply@c(id) :~ req(c, id, _)
    }
    channel req(c: client, id: int, cause: string): client -> server
    channel reply(id: int): server -> client
    channel replica_fault(cause: string): server -> server`);
  const view = new RunView(cluster.supervisor, null, () => systemClock.now());
  const lines: string[] = [];
  for (const [id, cause] of ['a test fails', divergenceCause, divergenceCause].entries()) {
    const message = { channel: 'req', fact: [0, id, cause], members: 1 };
    await cluster.request(message, { channel: 'reply', client: 0, id });
    await cluster.until(([server]) => server?.faults?.latest.includes(cause) === true);
    await cluster.until(([server]) => (server?.faults?.count ?? 0) > id);
    lines.push(view.line());
  }
  expect(lines.map((line) => line.includes('1 of 1 up, 1 diverged'))).toEqual([false, true, true]);
  expect(cluster.events.filter((event) => event.includes(' fault: '))).toEqual([
    expect.stringContaining('a test fails'),
    expect.stringContaining('has diverged'),
  ]);
});
