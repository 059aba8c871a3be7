/** The gateway, the emitted module and a Python client against real deployments with TLS. */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect, test } from 'vitest';
import { asValue } from '../../../src/engine/exec/functions.ts';
import { routeHash } from '../../../src/engine/exec/route.ts';
import { keyOfFact } from '../../../src/engine/exec/value.ts';
import { type ClientError, connect, type Service } from '../../../src/service/client/index.ts';
import { root } from '../../support/files.ts';
import { freePort } from '../../support/ports.ts';
import { integration, soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { start } from './deployment.ts';
import { card, directoryFile } from './support.ts';

const files = { peers: 'd/peers.json', credentials: 'd/credentials/clients/client' };
const gatewayFlags = ['--peers', files.peers, '--credentials', 'd/credentials/clients/gateway-1'];

async function emitted(plan: string): Promise<Service> {
  const { out } = await run('emit', plan, '--format', 'client');
  const { code } = transformSync(out, { loader: 'ts', format: 'cjs' });
  const module = { exports: {} as { service: Service } };
  new Function('module', code)(module);
  return module.exports.service;
}

async function post(port: number, token: string, channel: string, body: object): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${port}/v1/${channel}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify(body),
  });
  return response.json();
}

test('`run --http` and the emitted module reach the same store', async () => {
  freshFolder();
  const port = await freePort();
  const running = await start(['run', 'kvs.ir', '--folder', 'd', '--http', `${port}`], /v1\/put\n/);
  const [, token = '', body = ''] = /Bearer (\w+)" \\\n +-d '(.*)'/.exec(running.output()) ?? [];
  expect(await post(port, token, 'put', JSON.parse(body))).toEqual({});
  const service = await emitted('kvs.ir');
  const client = await connect(service, files);
  expect(await client.call('get', { k: 1 })).toEqual({ v: 'hello' });
  client.close();
  const codeOf = (connecting: Promise<unknown>) =>
    connecting.catch(({ code }: ClientError) => code);
  expect([
    await codeOf(connect({ ...service, plan: 'another' }, files)),
    await codeOf(connect(service, { ...files, ids: { first: 4000, last: 4001 } })),
    await codeOf(connect(service, { ...files, credentials: 'd' })),
  ]).toEqual(['mismatch', 'forbidden', 'configuration']);
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics.match(/(?<=^process_cpu_seconds_total\{node=")\w+/gm)).toEqual([
    'gateway',
    'server',
  ]);
  expect(await running.stop()).toBe(0);
  expect(readFileSync('d/logs/gateway.log', 'utf8')).not.toContain(token);
});

test('a client reaches a node at a Unix socket', async () => {
  const socket = join(freshFolder(), 'server.sock');
  const peers = { schema: 'compart/peers@1', nodes: { server: { address: socket } } };
  writeFileSync('peers.json', JSON.stringify(peers));
  await run('credentials', 'kvs.ir', '--out', 'credentials');
  const flags = ['--name', 'server', '--peers', 'peers.json', '--folder', 'data'];
  const node = await start(['node', 'kvs.ir', ...flags], /listening/);
  const client = await connect(await emitted('kvs.ir'), {
    peers: 'peers.json',
    credentials: 'credentials/clients/client',
  });
  await client.call('put', { k: 1, v: 'hello' });
  expect(await client.call('get', { k: 1 })).toEqual({ v: 'hello' });
  client.close();
  expect(await node.stop()).toBe(0);
});

test.each([
  [['--peers', 'none.json'], 'either --credentials or --insecure'],
  [['--peers', 'none.json', '--insecure', '--listen', '80'], '--listen got `80`'],
  [['--peers', 'none.json', '--insecure', '--token-file', 'empty'], 'the token in empty must be'],
  [['--peers', 'none.json', '--insecure', '--token-file', 'token'], 'the peers file none.json'],
])('`gateway %j` is rejected', async (flags, message) => {
  freshFolder();
  writeFileSync('empty', '\n');
  writeFileSync('token', 'abc\n');
  const { status, err } = await run('gateway', 'kvs.ir', ...flags);
  expect([status, err]).toEqual([2, expect.stringContaining(message)]);
});

test('the routing vectors of docs/reference/clients.md are right', () => {
  const page = readFileSync(join(root, 'docs/reference/clients.md'), 'utf8');
  const rows = [...page.matchAll(/^\| `(\[.*\])` \| `(.*)` \| (0x\w+) \|$/gm)];
  expect(rows.length).toBeGreaterThan(5);
  for (const [, json = '', text, hash] of rows) {
    const data = JSON.parse(json, (_, value) => {
      if (value.set) return new Set(value.set);
      return value.map?.[0] ? new Map(value.map) : value;
    });
    const key = asValue(data) as [];
    expect([keyOfFact(key), routeHash(key)]).toEqual([text, Number(hash)]);
  }
});

test('the emitted module has exact types', soak, async () => {
  const folder = freshFolder();
  await run('emit', directoryFile, '--format', 'client', '--out', '.');
  writeFileSync(
    'use.ts',
    `import { connect } from 'compart/client';
    import { service } from './directory.client.ts';
    const client = await connect(service, ${JSON.stringify(files)});
    const { card } = await client.call('echo', { t: { name: '' }, card: ${JSON.stringify(card)} });
    export const size: 'Small' | 'Large' = card.size;
    const got = await client.call('get', { name: '' });
    export const v: string = got.$reply === 'found' ? got.v : '';
    // @ts-expect-error
    await client.call('put', { name: '', v: 1 });
    // @ts-expect-error
    await client.call('put', { name: '' });
    // @ts-expect-error
    await client.call('found', {});`,
  );
  writeFileSync('package.json', '{"type": "module"}');
  const compilerOptions = {
    rootDir: '/',
    isolatedDeclarations: false,
    typeRoots: [join(root, 'node_modules/@types')],
    paths: { 'compart/client': [join(root, 'src/service/client/index.ts')] },
  };
  const config = { extends: join(root, 'tsconfig.json'), compilerOptions, include: ['use.ts'] };
  writeFileSync('tsconfig.json', JSON.stringify(config));
  execFileSync(join(root, 'node_modules/.bin/tsc'), ['-p', folder], { stdio: 'inherit' });
});

test('Paxos loses no put when its proposers are killed and its client restarts', soak, async () => {
  freshFolder();
  await start(['run', 'paxos.ir', '--fixed', '--folder', 'd'], /acceptor:2 /);
  const service = await emitted('paxos.ir');
  const options = { ...files, timeoutMs: 120_000, ids: { first: 0, last: 15 } };
  for (const victim of ['proposer:0', 'proposer:1']) {
    const client = await connect(service, options);
    const keys = Array.from({ length: 2000 }, (_, k) => k);
    const puts = keys.map((k) => client.call('put', { k, v: `${victim} ${k}` }));
    await puts[500];
    const { nodes } = JSON.parse(readFileSync('d/deployment.json', 'utf8'));
    process.kill(nodes.find(({ name }: { name: string }) => name === victim).pid, 'SIGKILL');
    await Promise.all(puts);
    const values = await Promise.all(keys.map((k) => client.call('get', { k })));
    expect(values).toEqual(keys.map((k) => ({ found: true, v: `${victim} ${k}` })));
    client.close();
  }
});

test('clients follow a plan that was made with --route-clients', soak, async () => {
  freshFolder();
  await run('kvs.ir', '--route-clients', '--machines', '3', '--out', 'plan.json');
  const service = await emitted('plan.json');
  expect(service.requests.map(({ receivers }) => receivers[0]?.length)).toEqual([3, 3]);
  await start(['run', 'plan.json', '--folder', 'd'], /address/);
  const port = await freePort();
  const listen = ['--listen', `127.0.0.1:${port}`];
  const gateway = await start(
    ['gateway', 'plan.json', ...gatewayFlags, ...listen],
    /listening/,
    't',
  );
  const client = await connect(service, files);
  for (let k = -5; k < 5; k++) {
    await client.call('put', { k, v: `${k}` });
    expect(await post(port, 't', 'get', { k })).toEqual({ v: `${k}` });
  }
  client.close();
  expect(await gateway.stop()).toBe(0);
});

test(
  'a Python client that follows the wire format agrees with the gateway',
  integration,
  async () => {
    freshFolder();
    const port = await freePort();
    await start(['run', directoryFile, '--folder', 'd', '--http', `${port}`], /v1\/put\n/, 't');
    await run('emit', directoryFile, '--format', 'service', '--out', '.');
    const names = ['', ...'abcdef', 'é', '😀', '日本', 'x'.repeat(200), '",(1)'];
    for (const name of names) await post(port, 't', 'put', { name, v: `gateway ${name}` });
    // In UTF-16 and in UTF-8, the last two tags have different orders.
    const tags = { set: ['a', '😀', '\uffff'] };
    const blob = [false, 'x', { set: [true, 1, 'a', []] }, { map: [['k', -3]] }];
    const wireCard = [1, tags, { map: [[-1, 2 ** 53 - 1]] }, [true, [7, 0]], blob, 1];
    const calls = [
      ...names.map((name) => ['get', [null, null, name]]),
      ...names.map((name) => ['put', [null, null, name, `python ${name}`]]),
      ['echo', [[null, null, 'x'], wireCard]],
      ['get', [null, null, 'none']],
      ['get', [6, null, 'in the name of another client']],
    ];
    const python = (input: unknown) =>
      execFileSync(
        'python3',
        [
          join(root, 'test/service/client/wire_client.py'),
          'directory.service.json',
          files.peers,
          files.credentials,
        ],
        { input: JSON.stringify(input), encoding: 'utf8' },
      )
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line));
    const results = python(calls);
    expect(results.map(({ reply, refused }) => reply ?? refused)).toEqual([
      ...names.map((name) => ['found', [`gateway ${name}`]]),
      ...names.map(() => ['done', []]),
      ['echoed', [wireCard]],
      ['missing', []],
      'forbidden',
    ]);
    expect(new Set(results.slice(0, names.length).map(({ node }) => node)).size).toBe(3);
    for (const name of names) {
      expect(await post(port, 't', 'get', { name })).toEqual({
        $reply: 'found',
        v: `python ${name}`,
      });
    }
    expect(await post(port, 't', 'echo', { t: { name: '' }, card })).toEqual({ card });
    expect(await post(port, 't', 'ping', {})).toEqual({ at: 0 });
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    execFileSync('promtool', ['check', 'metrics'], { input: metrics });
  },
);

test('`gateway` serves HTTPS', integration, async () => {
  freshFolder();
  const subject = ['-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const out = ['-nodes', '-keyout', 'tls.key', '-out', 'tls.crt'];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ed25519', ...subject, ...out]);
  await start(['run', 'kvs.ir', '--folder', 'd'], /address/);
  const port = await freePort();
  const flags = ['--listen', `127.0.0.1:${port}`, '--tls', '.'];
  await start(['gateway', 'kvs.ir', ...gatewayFlags, ...flags], /"connected"/, 't');
  const status = await new Promise((resolve, reject) => {
    const options = { ca: readFileSync('tls.crt'), agent: false };
    get(`https://127.0.0.1:${port}/readyz`, options, (response) =>
      resolve(response.resume().statusCode),
    ).on('error', reject);
  });
  expect(status).toBe(200);
});
