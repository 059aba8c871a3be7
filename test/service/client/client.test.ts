/** The client library against scripted nodes, in virtual time. */
import { expect, test } from 'vitest';
import { card, directoryText, scriptedClient } from './support.ts';

const program = (workload: string, reply = 'id'): string => `
role client external
role server[3] { done@c(id) :~ put(c, id, _) }
channel put(c: client, id: int, v: string): client -> server
channel done(id: int): server -> client
workload { issue put(me, id, bytes(1)) ${workload.replace('UNTIL', `until done(${reply})`)} }`;

const retrying = program('to server UNTIL retry 500');
const once = program('to server UNTIL');

test('each client id has one request outstanding, and further calls wait or are rejected', async () => {
  const { nodes, client, pass, call, sent } = scriptedClient(retrying, 2, { queueMax: 1 });
  const calls = ['a', 'b', 'c', 'd'].map((v) => call('put', { v }));
  await pass(1);
  expect(sent()).toEqual(['server:0 10,1,a', 'server:0 11,2,b']);
  expect(client.statistics()).toEqual({ inFlight: 2, queued: 1, retries: 0, connections: 3 });
  nodes.reply(11, 'done', [2]);
  nodes.reply(11, 'done', [2]);
  nodes.reply(10, 'done', [2]);
  await pass(1);
  expect(sent()).toEqual(['server:0 11,3,c']);
  expect(calls.map(({ outcome }) => outcome)).toEqual(['pending', {}, 'pending', 'overloaded']);
});

test('a call that has waited for half of its timeout is refused, and never sent', async () => {
  const { pass, call, sent } = scriptedClient(once, 1, { timeoutMs: 1000 });
  const calls = ['a', 'b'].map((v) => call('put', { v }));
  await pass(550);
  expect(calls.map(({ outcome }) => outcome)).toEqual(['pending', 'overloaded']);
  expect(sent()).toEqual(['server:0 10,1,a']);
});

test('large calls wait although client ids are free', async () => {
  const { nodes, client, pass, call } = scriptedClient(retrying, 8);
  for (let count = 0; count < 8; count++) call('put', { v: 'x'.repeat(900_000) });
  await pass(1);
  expect(client.statistics()).toMatchObject({ inFlight: 5, queued: 3 });
  nodes.reply(10, 'done', [1]);
  await pass(1);
  expect(client.statistics()).toMatchObject({ inFlight: 5, queued: 2 });
});

test('small calls wait if the recent replies were large', async () => {
  const reading = retrying
    .replace('done@c(id) :~ put(c, id, _)', 'done@c(id, v) :~ put(c, id, v)')
    .replace('done(id: int)', 'done(id: int, v: string)')
    .replace('until done(id)', 'until done(id, _)');
  const { nodes, client, pass, call } = scriptedClient(reading, 8);
  for (let id = 1; id <= 10; id++) {
    call('put', { v: '' });
    await pass(1);
    nodes.reply(10, 'done', [id, 'x'.repeat(900_000)]);
    await pass(1);
  }
  for (let count = 0; count < 8; count++) call('put', { v: '' });
  await pass(1000);
  expect(client.statistics()).toMatchObject({ inFlight: 5, queued: 3, retries: 0 });
});

test('a patient call retries slowly, yields its client id, and ends if it is abandoned', async () => {
  const { pass, call, sent } = scriptedClient(retrying, 2);
  let isGone = false;
  const options = { timeoutMs: 300_000, isAbandoned: () => isGone };
  const calls = ['a', 'b'].map((v) => call('put', { v }, options));
  await pass(3500);
  // They are sent after 0, 0.5, 1 and 2 s, and again after 3.5 s.
  expect(sent().length).toBeLessThanOrEqual(2 * 5);
  calls.push(call('put', { v: 'c' }));
  await pass(50);
  expect(sent()).toContain('server:0 10,3,c');
  expect(calls.map(({ outcome }) => outcome)).toEqual(['interrupted', 'pending', 'pending']);
  isGone = true;
  await pass(50);
  expect(calls[1]?.outcome).toBe('interrupted');
});

test('a call retries at its interval during a failover, and then backs off', async () => {
  const { pass, call, sent } = scriptedClient(retrying);
  call('put', { v: 'a' }, { timeoutMs: 4000 });
  await pass(2700);
  expect(sent()).toHaveLength(6);
  await pass(1300);
  expect(sent()).toHaveLength(1);
});

test('a late reply sends the same request to the next member, which is then remembered', async () => {
  const { nodes, pass, call, sent } = scriptedClient(retrying);
  nodes.onRequest = ({ node, fact }) =>
    node === 'server:2' && nodes.reply(fact[0], 'done', [fact[1]]);
  const first = call('put', { v: 'a' });
  await pass(1100);
  call('put', { v: 'b' });
  await pass(1);
  expect(first.outcome).toEqual({});
  expect(sent()).toEqual([
    'server:0 10,1,a',
    'server:1 10,1,a',
    'server:2 10,1,a',
    'server:2 10,2,b',
  ]);
});

test('a large request waits longer before it is repeated', async () => {
  const { nodes, pass, call } = scriptedClient(retrying);
  call('put', { v: 'x'.repeat(600_000) });
  await pass(1400);
  expect(nodes.received).toHaveLength(1);
  await pass(200);
  expect(nodes.received).toHaveLength(2);
});

test('a broken connection fails over at once, and a member that is down is skipped', async () => {
  const { nodes, pass, call, sent } = scriptedClient(retrying);
  nodes.kill('server:1');
  call('put', { v: 'a' });
  await pass(1);
  nodes.kill('server:0');
  await pass(1);
  expect(sent()).toEqual(['server:0 10,1,a', 'server:2 10,1,a']);
});

test('without `retry`, a request is sent once, and only to member 0', async () => {
  const { nodes, pass, call, sent } = scriptedClient(once);
  const lost = call('put', { v: 'a' });
  await pass(1);
  nodes.kill('server:0');
  await pass(1);
  const [unsent, delayed] = [call('put', { v: 'b' }, { timeoutMs: 2000 }), call('put', { v: 'c' })];
  await pass(3000);
  nodes.down.clear();
  await pass(8000);
  expect(sent()).toEqual(['server:0 10,1,a', 'server:0 12,3,c']);
  expect([lost, unsent, delayed].map(({ outcome }) => outcome)).toEqual([
    'timeout',
    'unavailable',
    'timeout',
  ]);
});

test('a request that cannot be repeated waits for nodes that are about to connect', async () => {
  const { nodes, pass, call, sent } = scriptedClient(once, 4, {}, ({ down }) =>
    down.add('server:2'),
  );
  call('put', { v: 'a' });
  await pass(100);
  expect(sent()).toEqual([]);
  nodes.down.clear();
  await pass(300);
  expect(sent()).toEqual(['server:0 10,1,a']);
});

test('`to any` spreads requests, and `member` pins one', async () => {
  const { pass, call, sent } = scriptedClient(program('to any server UNTIL retry 500'), 30);
  const pinned = call('put', { v: 'pinned' }, { member: 1, timeoutMs: 1200 });
  await pass(1300);
  expect(sent()).toEqual(Array(3).fill('server:1 10,1,pinned'));
  expect(pinned.outcome).toBe('timeout');
  for (let each = 0; each < 29; each++) call('put', { v: '' });
  await pass(1);
  const texts = sent();
  expect(new Set(texts.map((text) => text.split(' ')[0])).size).toBe(3);
  // The id of the request that timed out is used last.
  expect(texts.filter((text) => text.includes(' 10,'))).toEqual([]);
});

test('a request whose reply lacks the request id is refused, and nothing is sent', async () => {
  const { pass, call, sent } = scriptedClient(program('to server UNTIL retry 500', '_'));
  const refused = call('put', { v: 'a' });
  await pass(1);
  expect([refused.outcome, sent()]).toEqual(['ambiguous', []]);
  expect(refused.message).toContain('done does not repeat the request id of put');
});

test('a client is ready if each group has a member that is connected', async () => {
  const grouped = `param shards = 2
role client external
role router { ask@s(k, c, id) :~ put(c, id, k), server(s) }
role server[2] groups shards { done@c(id) :~ ask(_, c, id) }
channel put(c: client, id: int, k: int): client -> router
channel ask(k: int, c: client, id: int): router -> server
channel done(id: int): server -> client`;
  const { nodes, client, pass } = scriptedClient(grouped);
  nodes.kill('server.0:0');
  nodes.kill('server.1:1');
  await pass(1);
  expect(client.whyNotReady()).toBeNull();
  nodes.kill('server.1:0');
  await pass(1);
  expect(client.whyNotReady()?.message).toMatch(/^cannot reach server.1:0 .* or server.1:1/);
});

test('connections are replaced after a stuck handshake, and after seconds without replies', async () => {
  const { nodes, client, pass, call } = scriptedClient(retrying, 4, {}, ({ mute }) =>
    mute.add('server:0'),
  );
  nodes.mute.clear();
  await pass(5100);
  expect([nodes.dials, client.statistics().connections]).toEqual([4, 3]);
  call('put', { v: 'a' });
  await pass(5000);
  expect([nodes.dials, client.statistics().connections]).toEqual([7, 3]);
});

test.each([
  ['forbidden', 'forbidden'],
  ['plan-hash', 'mismatch'],
  ['clients-taken', 'pending'],
] as const)('the refusal %s makes a call %s', async (reason, outcome) => {
  const { pass, call } = scriptedClient(retrying, 4, {}, (nodes) => {
    nodes.refusal = { reason, detail: 'because' };
  });
  const refused = call('put', { v: 'a' });
  await pass(100);
  expect(refused.outcome).toBe(outcome);
  await pass(10_000);
  expect(refused.message).toContain(`server:0 (${reason}: because)`);
});

test('closing tells sent requests from unsent ones, and stops dialing', async () => {
  const { nodes, client, pass, call } = scriptedClient(retrying, 1, {}, ({ down }) =>
    down.add('server:2'),
  );
  const calls = [call('put', { v: 'a' }), call('put', { v: 'b' })];
  client.close();
  const { dials } = nodes;
  calls.push(call('put', { v: 'c' }));
  await pass(5000);
  expect(calls.map(({ outcome }) => outcome)).toEqual(['interrupted', 'closed', 'closed']);
  expect(nodes.dials).toBe(dials);
});

test('values of every type make the round trip, and keys select partitions', async () => {
  const messages: unknown[] = [];
  const onMessage = (...message: unknown[]): void => void messages.push(message);
  const { nodes, pass, call } = scriptedClient(directoryText, 1, { onMessage });
  nodes.onRequest = ({ channel, fact: [first, second, third] }) => {
    const [from, id] = Array.isArray(first) ? first : [];
    if (channel === 'echo') nodes.reply(from, 'echoed', [id, second]);
    if (channel === 'get') nodes.reply(first, 'missing', [second]);
    if (channel === 'count') nodes.reply(first, 'counted', [second, third]);
    if (channel === 'note') nodes.reply(first, 'noted', [second]);
  };
  const calls = [
    call('echo', { t: { name: 'x' }, card: { ...card, tags: ['é', 'a', 'a'] } }),
    call('get', { name: 'x' }),
    call('note', { text: 'hi' }),
    ...[0, 3, 5, 10].map((n) => call('count', { n })),
  ];
  await pass(1);
  expect(calls.map(({ outcome }) => outcome)).toEqual([
    { card },
    { $reply: 'missing' },
    undefined,
    'invalid-value',
    ...[3, 5, 10].map((n) => ({ n })),
  ]);
  expect(nodes.received.slice(3).map(({ node }) => node)).toEqual([
    'shelf:0/0',
    'shelf:0/2',
    'shelf:0/1',
  ]);
  expect(messages).toEqual([['noted', { text: 'hi' }]]);
});

test('bad input is rejected with its place, and nothing is sent', async () => {
  const { pass, call, sent } = scriptedClient(directoryText);
  const echo = (change: object) => call('echo', { t: { name: 'x' }, card: { ...card, ...change } });
  const calls = [
    call('put', { name: 'a' }),
    call('put', { name: 'a', v: 'b', c: 3 }),
    call('put', { name: '\ud800', v: '' }),
    call('put', { name: 'a', v: 'é'.repeat(1 << 19) }),
    call('get', { name: 'a' }, { member: 2 }),
    call('ping', {}),
    echo({ size: 'Huge' }),
    echo({ home: 2 }),
    echo({ pair: [true, { only: 2 ** 53 }] }),
    echo({
      scores: [
        [1, 1],
        [1, 2],
      ],
    }),
  ];
  await pass(1);
  expect(calls.map(({ outcome, message }) => `${outcome}: ${message}`)).toEqual([
    'invalid-value: put.v is missing, expected a string',
    'invalid-value: put has no field "c"; its fields are name, v',
    'invalid-value: put.name is "\\ud800", expected a string without lone surrogates',
    'too-large: put: the message has 1048595 bytes, but at most 1048576 are allowed',
    'invalid-value: member must be from 0 to 1',
    'forbidden: ping is sent by the role admin, and this client has no id of it',
    'invalid-value: echo.card.size is "Huge", expected one of "Small", "Large"',
    'invalid-value: echo.card.home is 2, expected a member of shelf, from 0 to 1',
    'invalid-value: echo.card.pair[1].only is 9007199254740992, expected an integer of magnitude below 2^53',
    'invalid-value: echo.card.scores has two entries with the same key',
  ]);
  expect(sent()).toEqual([]);
});
