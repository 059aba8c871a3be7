/** No shipped program drops a write because of the clock of a client. */

import { readFileSync, writeFileSync } from 'node:fs';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Client } from '../../../src/service/client/client.ts';
import { ClockIds } from '../../../src/service/client/clock-ids.ts';
import { type ConnectOptions, createClient } from '../../../src/service/client/connect.ts';
import { root } from '../../support/files.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { start } from './deployment.ts';

const dayMs = 86_400_000;
const nowMs = 1_800_000_000_000;

test.each([-dayMs, 0, dayMs])('ids follow the nodes if the clock is off by %i ms', (skew) => {
  let elapsed = -500;
  const ids = new ClockIds(() => nowMs + skew + elapsed);
  expect(ids.next()).toBeNull();
  ids.observe('a', nowMs + elapsed, 10);
  if (skew !== 0) expect(ids.next()).toBeNull();
  elapsed = 0;
  const drawn = [ids.next(), ids.next()];
  ids.observe('b', nowMs, 10);
  elapsed = 2;
  drawn.push(ids.next());
  ids.observe('c', nowMs + 500, 10);
  drawn.push(ids.next());
  expect(drawn.map((id) => Number(id) - nowMs * 1000)).toEqual([1, 2, 2003, 2004]);
});

test('a slow handshake, or a node that tells no time, leaves the clock as it is', () => {
  for (const nodeMs of [nowMs - 300, undefined]) {
    const ids = new ClockIds(() => nowMs);
    ids.observe('a', nodeMs, 400);
    expect(ids.next()).toBe(nowMs * 1000 + 1);
  }
});

test('ids return to the present once the nodes that were ahead are corrected', () => {
  const ids = new ClockIds(() => nowMs);
  ids.observe('a', nowMs, 10);
  for (const node of ['a', 'b']) ids.observe(node, nowMs + dayMs, 10);
  expect(ids.next()).toBe((nowMs + dayMs) * 1000 + 1);
  for (const node of ['a', 'b']) ids.observe(node, nowMs, 10);
  expect(ids.next()).toBe(nowMs * 1000 + 1);
});

test.each([2, 3, 4])('one wrong clock among %i nodes does not move the ids', (count) => {
  for (const skewMs of [-dayMs, dayMs]) {
    for (let wrong = 0; wrong < count; wrong++) {
      let elapsed = 0;
      const ids = new ClockIds(() => nowMs + elapsed);
      for (let node = 0; node < count; node++)
        ids.observe(`${node}`, nowMs + (node === wrong ? skewMs : 0), 10);
      elapsed = 500;
      expect(ids.next()).toBe((nowMs + elapsed) * 1000 + 1);
    }
  }
});

beforeEach(() => void freshFolder());

/** Runs a program, and returns a function that replaces its client by one with another clock. */
async function deploy(program: string) {
  await start(['run', program, '--folder', 'd'], /address/);
  const service = JSON.parse((await run('emit', program, '--format', 'service')).out);
  const [{ timeOrigin }, { now }] = [performance, Date];
  let client: Client | undefined;
  onTestFinished(() => {
    client?.close();
    vi.restoreAllMocks();
  });
  return (skewMs: number, options: Partial<ConnectOptions> = {}): Client => {
    client?.close();
    vi.spyOn(performance, 'timeOrigin', 'get').mockReturnValue(timeOrigin + skewMs);
    vi.spyOn(Date, 'now').mockImplementation(() => now() + skewMs);
    const files = { peers: 'd/peers.json', credentials: 'd/credentials/clients/client' };
    client = createClient(service, { ...files, timeoutMs: 60_000, ...options });
    return client;
  };
}

/** Writes `v`, and checks that it has taken effect. */
type Write = (client: Client, v: string) => Promise<void>;

const store: Write = async (client, v) => {
  await client.call('put', { k: 1, v }, { member: 0 });
  expect(await client.call('get', { k: 1 }, { member: 0 })).toEqual({ v });
};

/** The programs that compare request ids, and do not get them from a session. */
const writes: Readonly<Record<string, Write>> = {
  'kvs.ir': store,
  'abd.ir': store,
  'chain.ir': store,
  'kvs-lww.ir': store,
  'kvs-lww-hot.ir': store,
  'kvs-replicated.ir': store,
  'kvs-causal.ir': async (client, v) => {
    await client.call('put', { k: 1, v, seen: [] });
    expect(await client.call('read', { k: 1 })).toMatchObject({ vs: [v] });
  },
  'corfu.ir': async (client, x) => {
    expect(await client.call('read', await client.call('append', { x }))).toEqual({ x });
  },
  'quota.ir': async (client) => {
    expect(await client.call('ask', { tenant: 1, tokens: 1 })).toEqual({ granted: true });
  },
  '2pc-recovery.ir': async (client, x) => {
    expect(await client.call('req', { x, amount: 1 })).toHaveProperty('ok');
  },
};

for (const [file, write] of Object.entries(writes)) {
  const tier = soakUnless(file === 'kvs-lww.ir');
  test(`${file} executes the writes of clients that are ahead and behind`, tier, async () => {
    const restart = await deploy(file);
    for (const days of [1, 0, -1]) await write(restart(days * dayMs), `${days} days ahead`);
  });
}

test.each(['kvs.ir', 'abd.ir', 'chain.ir'])(
  '%s acknowledges a repeated put, but none that a later one has overtaken',
  soak,
  async (file) => {
    let id = 5;
    const client = (await deploy(file))(0, { nextId: () => id });
    await client.call('put', { k: 1, v: 'later' });
    await client.call('put', { k: 1, v: 'later' });
    id = 4;
    const overtaken = client.call('put', { k: 1, v: 'earlier' }, { timeoutMs: 1000 });
    await expect(overtaken).rejects.toMatchObject({ code: 'timeout' });
  },
);

test('the last write to a lifted register wins, even within a millisecond', soak, async () => {
  const text = readFileSync(`${root}/protocols/lift/lww-register.ts`, 'utf8');
  writeFileSync('register.ts', text.replace('export class', 'export default class'));
  await run('register.ts', '--consistency', 'convergent', '--no-save', '--out', 'plan.json');
  const restart = await deploy('plan.json');
  // The values fall, because the greater one would win a tie.
  let value = 1000;
  for (const days of [1, 0, -1]) {
    const client = restart(days * dayMs);
    const write = () => client.call('write', { key: 'a', value: --value }, { member: 0 });
    await Promise.all([write(), write(), write()]);
    expect(await client.call('read', { key: 'a' }, { member: 0 })).toEqual({ result: value });
  }
});
