/** Named callers, idempotency keys and late replies, through real gateways. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { authenticator, tokenOf } from '../../../src/service/gateway/tokens.ts';
import { root } from '../../support/files.ts';
import { freePort } from '../../support/ports.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { deploymentToken, gatewayAt, served, start } from '../client/deployment.ts';

beforeEach(() => void freshFolder());

const as = (name: string) => ({ authorization: `Bearer ${tokenOf(name, deploymentToken)}` });
const keyed = (key: string, name = 'ann') => ({ ...as(name), 'idempotency-key': key });

async function secondGateway(...program: readonly string[]) {
  const port = await freePort();
  const identity = ['--peers=data/peers.json', '--credentials=data/credentials/clients/gateway-1'];
  await start(
    ['gateway', ...program, ...identity, `--listen=127.0.0.1:${port}`],
    /listening/,
    deploymentToken,
  );
  return gatewayAt(port);
}

test('a token proves one name, under one secret', async () => {
  writeFileSync('secret', 'one\n');
  const token = (await run('token', 'ann@a.b', '--token-file', 'secret')).out.trim();
  const given = [token, 'one', token.replace('ann', 'bob'), tokenOf('ann', 'two'), 'ann.', ''];
  const callerOf = authenticator('one');
  // The second round meets the token that the first has remembered.
  for (const round of [given, given]) {
    const names = [...round, tokenOf('ann@a.b', 'two')].map((each) => callerOf(`Bearer ${each}`));
    expect(names).toEqual(['ann@a.b', 'admin', null, null, null, null, null]);
  }
  expect(await run('token', 'a b', '--token-file', 'secret')).toMatchObject({
    status: 2,
    err: expect.stringContaining('CF0063'),
  });
});

const locks = join(root, 'test/cases/gateway');

test('check warns of a lock that a borrowed id holds', async () => {
  expect((await run('check', join(locks, 'lock.ir'))).err).toContain('warning[CF0065]: `holder`');
  const borrowed = readFileSync(join(locks, 'lock.ir'), 'utf8');
  const withId = borrowed
    .replace('holder(k: int, c: client)', 'holder(k: int, c: client, id: int)')
    .replace('holder(k, c) :+ winner(c, k)', 'holder(k, c, id) :+ winner(c, k), acquire(c, id, k)')
    .replace(/holder\(k, (\w)\)/g, 'holder(k, $1, _)');
  writeFileSync('with-id.ir', withId);
  expect((await run('check', 'with-id.ir')).err).toContain('warning[CF0065]: `holder`');
  const innocent = [
    join(locks, 'lock-by-caller.ir'),
    'kvs.ir',
    'voting.ir',
    'tickets.ir',
    'deadlock.ir',
  ];
  expect(await run('check', ...innocent)).toMatchObject({
    status: 0,
    err: expect.not.stringContaining('CF0065'),
  });
});

test.each([
  ['s(ordinal(c), v) :+ put(c, _, v)', 's(ordinal(c), v)'],
  ['s((c, v)) :+ put(c, _, v)', 's((c, v))'],
  ['s(c, id, v) :+ put(c, id, v)  mine(c, v) :- s(c, _, v)', 'mine(c, v)'],
  ['s(c, id, v) :+ put(c, id, v)', 's(d, _, v), c == d'],
])('check warns of private data in %s, read by %s', async (storing, reading) => {
  const text = `role client external
    role server { ${storing}  persist s  got@c(id, v) :~ get(c, id), ${reading} }
    channel put(c: client, id: int, v: int): client -> server
    channel get(c: client, id: int): client -> server
    channel got(id: int, v: int): server -> client`;
  writeFileSync('private.ir', text);
  expect((await run('check', 'private.ir')).err).toContain('warning[CF0065]: `s`');
});

test('one of eight callers holds a lock, and each can release its own at another gateway', async () => {
  const program = join(locks, 'lock-by-caller.ir');
  const first = await served(program);
  const second = await secondGateway(program);
  const successes = async (
    { post }: typeof second,
    channel: string,
    lock: (n: number) => number,
  ) => {
    const calls = Array.from({ length: 8 }, (_, n) => post(channel, { k: lock(n) }, as(`c${n}`)));
    return (await Promise.all(calls)).filter(({ ok }) => ok).length;
  };
  expect(await successes(first, 'acquire', () => 100)).toBe(1);
  expect(await successes(first, 'acquire', (n) => n)).toBe(8);
  expect(await successes(first, 'release', (n) => n + 1)).toBe(0);
  expect(await successes(second, 'release', (n) => n)).toBe(8);
  expect((await first.post('release', { k: 100, caller: 'c0' })).status).toBe(400);
  // Without `once`, nothing would recognize the key.
  expect((await first.post('acquire', { k: 1 }, keyed('a'))).status).toBe(400);
});

const counter = `role client external
role counter sequential {
  durable relation total(n: int)
  init total(0)
  total(t + n) :+ add(_, _, n), total(t)
  total(t) :+ total(t), !add(_, _, _)
  sum@c(c, id, t + n) :~ add(c, id, n), total(t)
}
channel add(c: client, id: int, n: int): client -> counter once
channel sum(c: client, id: int, total: int): counter -> client
workload { issue add(me, id, 1) to counter until sum(me, id, _) }`;

for (const flags of [[], ['--log', 'paxos'], ['--log', 'raft']]) {
  test(
    `a key executes once across gateways and restarts [${flags}]`,
    soakUnless(flags.length === 0),
    async () => {
      writeFileSync('counter.ir', counter);
      const first = await served('counter.ir', ...flags);
      const second = await secondGateway('counter.ir', ...flags);
      const copies = [first, second, first, second].map(({ post }) =>
        post('add', { n: 1 }, keyed('a')),
      );
      expect(await Promise.all(copies)).toEqual(Array(4).fill({ status: 200, total: 1 }));
      expect(await second.post('add', { n: 1 }, keyed('a', 'bob'))).toMatchObject({ total: 2 });
      expect(await second.post('add', { n: 5 }, keyed('a'))).toMatchObject({
        status: 422,
        error: { code: 'key-reused' },
      });
      await first.stop();
      const { post } = await served('counter.ir', ...flags);
      expect(await post('add', { n: 1 }, keyed('a'))).toMatchObject({ total: 1 });
      expect(await post('add', { n: 1 })).toMatchObject({ total: 3 });
    },
  );
}

test('old keys are forgotten, and other requests go on', async () => {
  writeFileSync('counter.ir', counter);
  const { post } = await served('counter.ir', '--set', 'sessionsMax=4');
  for (let key = 1; key <= 12; key++) await post('add', { n: 1 }, keyed(`${key}`));
  expect(await post('add', { n: 1 }, keyed('9'))).toMatchObject({ total: 9 });
  expect(await post('add', { n: 1 }, keyed('1'))).toMatchObject({ total: 13 });
  expect(await post('add', { n: 1 })).toMatchObject({ total: 14 });
});

test('a blocked acquire keeps its place when it is repeated at another gateway', soak, async () => {
  const program = ['lock.ts', '--tolerate', '1'];
  const first = await served(...program);
  const second = await secondGateway(...program);
  const [key, ttlMs, waitMs] = ['printer', 600_000, 600_000];
  expect(await first.post('acquire', { key, ttlMs }, as('ann'))).toMatchObject({
    result: { owner: 'ann', token: 1 },
  });
  expect(await first.post('acquire', { key, waitMs: 100 })).toMatchObject({ result: null });
  const bob = keyed('a', 'bob');
  expect(
    (await first.post('acquire', { key, ttlMs: 500, waitMs }, { ...bob, prefer: 'wait=2' })).status,
  ).toBe(504);
  const again = second.post('acquire', { key, ttlMs: 500, waitMs }, { ...bob, prefer: 'wait=60' });
  const third = first.post('acquire', { key, waitMs }, { ...as('eve'), prefer: 'wait=60' });
  expect(await first.post('release', { key, token: 1 }, as('bob'))).toMatchObject({
    result: false,
  });
  expect(await second.post('release', { key, token: 1 }, as('ann'))).toMatchObject({
    result: true,
  });
  expect(await again).toMatchObject({ result: { owner: 'bob', token: 2 } });
  // Only the alarm ends that lease.
  expect(await third).toMatchObject({ result: { owner: 'eve', token: 3 } });
});
