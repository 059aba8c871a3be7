/** Under `run --http`, every host serves the one port, so no single process is the way in. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { deploymentToken, served } from '../client/deployment.ts';
import { counters, repeat } from '../manage/support/programs.ts';
import { isAlive } from '../runtime/support/cluster.ts';

/** Returns the hosts of the newest group. */
function hostPids(): readonly number[] {
  const ids = readdirSync('data/groups').map((name) => Number.parseInt(name.slice(1), 10));
  const file = `data/groups/g${Math.max(...ids)}/deployment.json`;
  const { nodes } = JSON.parse(readFileSync(file, 'utf8'));
  return [...new Set<number>(nodes.map(({ pid }: { pid: number }) => pid))];
}

/** Sends one request over a new connection. The status is 0 if that breaks. */
function once(url: string, body?: object): Promise<{ status: number; text: string }> {
  const headers = { authorization: `Bearer ${deploymentToken}`, prefer: 'wait=120' };
  return new Promise((resolve) => {
    const broken = (): void => resolve({ status: 0, text: '' });
    request(url, { method: body ? 'POST' : 'GET', headers, agent: false }, (response) => {
      const finish = (chunks: Buffer[]): void =>
        resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
      response.toArray().then(finish, broken);
    })
      .on('error', broken)
      .end(body && JSON.stringify(body));
  });
}

async function waitForGateways(url: string, count = 3): Promise<void> {
  const pattern = /^compart_gateway_requests_in_flight\{node="gateway:\d"\}/gm;
  while ((await once(`${url}/metrics`)).text.match(pattern)?.length !== count) await sleep(200);
}

test('a plan on three hosts loses no write while each host hangs and dies', soak, async () => {
  freshFolder();
  expect(
    await run('paxos.ir', '--machines=3', '--rules=batch/commands', '-o', 'plan.json'),
  ).toMatchObject({ status: 0 });
  const { url, output, stop } = await served('plan.json');
  expect(output()).toContain('3 processes for 18 nodes');
  const written: number[] = [];
  let next = 0;
  const put = async (): Promise<number> => {
    const k = next++;
    const { status } = await once(`${url}/v1/put`, { k, v: `v${k}` });
    if (status === 200) written.push(k);
    return status;
  };
  const putMany = () => Promise.all(Array.from({ length: 20 }, put));
  for (const pid of hostPids()) {
    await waitForGateways(url);
    process.kill(pid, 'SIGSTOP');
    try {
      expect(new Set(await putMany())).toEqual(new Set([200]));
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    const during = putMany();
    await put();
    process.kill(pid, 'SIGKILL');
    await during;
    expect(new Set(await putMany())).toEqual(new Set([200]));
  }
  await waitForGateways(url);
  const values = await Promise.all(written.map((k) => once(`${url}/v1/get`, { k })));
  expect(values.map(({ text }) => JSON.parse(text).v)).toEqual(written.map((k) => `v${k}`));
  expect(await stop()).toBe(0);
});

test('one gateway serves few connections, and all serve many', soak, async () => {
  freshFolder();
  writeFileSync('counters.ir', counters);
  const { url, stop } = await served('counters.ir', '--tolerate=1');
  await waitForGateways(url);
  const counts = async (): Promise<readonly string[]> =>
    (await once(`${url}/metrics`)).text.match(
      /^compart_gateway_requests_total\{channel="take".*/gm,
    ) ?? [];
  const gatewaysUsed = async (): Promise<number> => {
    const before = await counts();
    for (let round = 0; round < 5; round++)
      await Promise.all(Array.from({ length: 12 }, () => once(`${url}/v1/take`, { k: 0 })));
    return (await counts()).filter((line) => !before.includes(line)).length;
  };
  // A busy machine delays pings, and all gateways then accept for a moment.
  const patience = { timeout: 60_000 };
  await expect.poll(gatewaysUsed, patience).toBe(1);
  const idle = Array.from({ length: 40 }, () =>
    connect(Number(new URL(url).port), '127.0.0.1').on('error', () => undefined),
  );
  const closeIdle = (): void => {
    for (const socket of idle) socket.destroy();
  };
  onTestFinished(closeIdle);
  await expect.poll(gatewaysUsed, patience).toBe(3);
  closeIdle();
  await expect.poll(gatewaysUsed, patience).toBe(1);
  expect(await stop()).toBe(0);
});

test('the gateways follow the hosts that `apply` adds and empties', soak, async () => {
  freshFolder();
  writeFileSync('counters.ir', counters);
  const { url, stop } = await served('counters.ir', '--tolerate=0', '--log=raft');
  const tickets: number[] = [];
  const take = async (): Promise<void> => {
    tickets.push(JSON.parse((await once(`${url}/v1/take`, { k: 0 })).text).n);
  };
  const tolerate = async (f: number): Promise<readonly number[]> => {
    const load = repeat(4, () => take().then(() => sleep(50)));
    const applied = await run(
      'apply',
      'counters.ir',
      '--folder=data',
      '--log=raft',
      `--tolerate=${f}`,
    );
    expect(applied.out).toMatch(new RegExp(`Placement +from \\d to ${2 * f + 1} hosts`));
    await waitForGateways(url, 2 * f + 1);
    await load.stop();
    return hostPids();
  };
  for (const pid of await tolerate(2)) {
    process.kill(pid, 'SIGSTOP');
    // On a busy machine the request outlasts the lease, and the supervisor replaces the host.
    await take().finally(() => isAlive(pid) && process.kill(pid, 'SIGCONT'));
    await waitForGateways(url, 5);
  }
  const five = hostPids();
  const three = await tolerate(1);
  while (five.filter(isAlive).length > 3) await sleep(200);
  expect(new Set(five.filter(isAlive))).toEqual(new Set(three));
  expect(tickets.toSorted((a, b) => a - b)).toEqual(tickets.map((_, index) => index + 1));
  expect(await stop()).toBe(0);
});
