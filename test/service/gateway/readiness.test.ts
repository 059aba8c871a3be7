/** `/readyz` of programs without `once`, when nodes fail that clients do not deal with. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { describeService } from '../../../src/service/client/describe.ts';
import { absentAmong, probesReachAll } from '../../../src/service/gateway/readiness.ts';
import { nodeMetrics } from '../../../src/service/runtime/metrics.ts';
import type { NodeStatus } from '../../../src/service/runtime/status.ts';
import type { PeerEntry } from '../../../src/service/wire/peers.ts';
import { load } from '../../engine/verify/support.ts';
import { freePort } from '../../support/ports.ts';
import { shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder } from '../../tools/cli/support.ts';
import { start } from '../client/deployment.ts';
import { setUp } from './support.ts';

test('a node is absent if it is unready, silent or unreachable', async () => {
  const peerAt = (port: number) => {
    const address = { kind: 'tcp', host: '127.0.0.1', port } as const;
    return { address, metrics: address };
  };
  const answering = async (status: number | null) => {
    const server = createServer((_, response) => status && response.writeHead(status).end());
    onTestFinished(() => server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return peerAt((server.address() as AddressInfo).port);
  };
  const peers = new Map<string, PeerEntry>([
    ['ready', await answering(200)],
    ['unready', await answering(503)],
    ['silent', await answering(null)],
    ['dead', peerAt(await freePort())],
    ['unknown', { ...peerAt(1), metrics: null }],
  ]);
  expect(await absentAmong(peers, 3000)).toEqual([
    'unready',
    'silent',
    'dead',
    expect.stringMatching(/^unknown/),
  ]);
});

test.each([true, false])('a ready node tells whether it has all links (%s)', async (connected) => {
  const { server } = nodeMetrics('node', () => ({ waitsFor: null, connected }) as NodeStatus);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const address = { kind: 'tcp', host: '127.0.0.1', port } as const;
  const absent = await absentAmong(new Map([['node', { address, metrics: address }]]), 3000);
  expect(absent).toEqual(connected ? [] : ['node']);
});

test('probes suffice only if every role is replicated, and answers a `once` request', () => {
  const oneWay = load(`role client external
    role store replicated by paxos { seen(id) :+ put(_, id)  persist seen }
    channel put(c: client, id: int): client -> store once`);
  const programs = [shipped('raft'), shipped('primary-backup'), shipped('voting'), oneWay];
  const found = programs.map((each) => probesReachAll(each, describeService(each)));
  expect(found).toEqual([true, false, false, false]);
});

test('only a current reply shows that an absent node is not needed', async () => {
  const { send } = await setUp({ absent: ['spare'] });
  expect(await send('/readyz')).toMatchObject({
    status: 503,
    text: expect.stringContaining('spare'),
  });
  let isCalling = true;
  const keepCalling = async (): Promise<void> => {
    while (isCalling) expect((await send('/v1/get', '{"name": "a"}')).status).toBe(200);
  };
  const calls = keepCalling();
  while ((await send('/readyz')).status !== 200);
  isCalling = false;
  await calls;
  expect((await send('/readyz')).status).toBe(503);
});

const lateReply = (issues: string): string => `role client external
  role server {
    owner@c(k) :~ late(c, _, k)
    ${issues && 'found@c(id, "value") :~ get(c, id)'}
  }
  channel late(c: client, id: int, k: int): client -> server
  channel owner(of: int): server -> client
  ${issues && 'channel get(c: client, id: int): client -> server'}
  ${issues && 'channel found(id: int, v: string): server -> client'}
  workload { issue late(me, id, key) to server until owner(_)  ${issues} }`;

test('a gateway that refuses every request is not ready', async () => {
  const { send } = await setUp({ text: lateReply('') });
  expect((await send('/v1/late', '{"k": 1}')).status).toBe(501);
  for (const path of ['/readyz', '/readyz?exclude=nodes']) {
    const text = expect.stringContaining('owner does not repeat the request id of late');
    expect(await send(path)).toMatchObject({ status: 503, text });
  }
});

test('a gateway that refuses only some requests is ready', async () => {
  const { send } = await setUp({
    text: lateReply('issue get(me, id) to server until found(id, _)'),
  });
  expect((await send('/readyz')).status).toBe(200);
  expect((await send('/v1/late', '{"k": 1}')).status).toBe(501);
  expect((await send('/v1/get', '{}')).status).toBe(200);
});

test('the gateway of voting is unready while a participant hangs', soak, async () => {
  freshFolder();
  const port = await freePort();
  const { output } = await start(['run', 'voting.ir', '--http', `${port}`], /curl/, 't');
  const page = async (query = '') =>
    (await fetch(`http://127.0.0.1:${port}/readyz${query}`)).text();
  const until = async (text: string): Promise<void> => {
    while (!(await page()).endsWith(`${text}\n`)) await pause(100);
  };
  await until('ok');
  const pid = Number(/participant:1 +(\d+)/.exec(output())?.[1]);
  process.kill(pid, 'SIGSTOP');
  try {
    await until('are not ready: participant:1');
    expect(await page('?exclude=nodes')).toBe('ok\n');
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await until('ok');
});
