/** The gateway against strangers, and against callers who have the token and misuse it. */
import { once } from 'node:events';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Admission } from '../../../src/service/gateway/admission.ts';
import { Budget } from '../../../src/service/gateway/budget.ts';
import { parseBody } from '../../../src/service/gateway/json.ts';
import { card } from '../client/support.ts';
import { TestClock } from '../runtime/support/memory-network.ts';
import { type Setting, setUp, token } from './support.ts';

const head = (channel: string, length: number): string =>
  `POST /v1/${channel} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${token}\r\n` +
  `Content-Length: ${length}\r\n\r\n`;
const post = (channel: string, body: string): string => head(channel, body.length) + body;
const get = post('get', '{"name": "a"}');
const put = post('put', '{"name": "a", "v": "b"}');
const health = 'GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n';

const statusesIn = (text: string): string => text.match(/(?<=^HTTP\/1.1 )\d+/gm)?.join() ?? '';

/** Resolves to a function that answers the next `put`, once that has reached a node. */
function nextPut({ nodes }: Setting): Promise<() => void> {
  const { onRequest } = nodes;
  return new Promise((resolve) => {
    nodes.onRequest = (request) => {
      const [client, id] = request.fact;
      if (request.channel === 'put') resolve(() => nodes.reply(client, 'done', [id]));
      else onRequest(request);
    };
  });
}

test('a budget evicts by age and size, and never the only one', () => {
  const budget = new Budget(10);
  const evicted: string[] = [];
  const holders = { a: {}, b: {}, c: {}, d: {} };
  const charge = (name: keyof typeof holders, amount: number): string => {
    budget.charge(holders[name], amount, () => evicted.push(name));
    return evicted.splice(0).join();
  };
  expect([charge('a', 4), charge('b', 4), charge('a', 2), charge('c', 1)]).toEqual([
    '',
    '',
    '',
    'a',
  ]);
  budget.release(holders.b);
  // Large newcomers evict each other, and not the small old holder.
  expect([charge('a', 8), charge('b', 4)]).toEqual(['', 'a']);
  budget.release(holders.b);
  budget.release(holders.c);
  expect(charge('d', 50)).toBe('');
});

test('a number is accepted exactly if it is an integer as written, with seed 44', () => {
  const digits = fc.stringMatching(/^0{0,20}[0-9]?0{0,3}$/);
  const parts = [
    fc.bigInt(-(10n ** 17n), 10n ** 17n),
    digits,
    fc.integer({ min: -25, max: 25 }),
  ] as const;
  const property = fc.property(...parts, (whole, fraction, exponent) => {
    const text = `[{"a\\"1.5": [${whole}${fraction && `.${fraction}`}e${exponent}]}]`;
    const scale = 10n ** BigInt(Math.max(fraction.length - exponent, 0));
    const parse = expect(() => parseBody(Buffer.from(text)));
    if (BigInt(`${whole}${fraction}`) % scale === 0n) parse.not.toThrow();
    else parse.toThrow('is not an integer');
  });
  fc.assert(property, { numRuns: 1000, seed: 44 });
  const long = `["${'\\\\'.repeat(1 << 19)}", 1.${'0'.repeat(1 << 19)}]`;
  expect(parseBody(Buffer.from(long))).toHaveProperty([1], 1);
});

test.each([
  ['1.0000000000000001', 400],
  ['9007199254740990.5', 400],
  ['9007199254740993', 400],
  ['1e-400', 400],
  ['-1E-99999999999999999999999', 400],
  ['1e400', 400],
  ['1.0', 200],
  ['0.15e2', 200],
  ['-0e-5', 200],
])('the number %s, nested in a value, gets %i', async (number, status) => {
  const { send } = await setUp();
  const body = JSON.stringify({ t: { name: '1.5' }, card: { ...card, blob: [{ set: ['@'] }] } });
  expect((await send('/v1/echo', body.replace('"@"', number))).status).toBe(status);
});

test('a channel whose reply lacks the request id is refused, and is not advertised', async () => {
  const text = `role client external
role server { owner@c(k) :~ get(c, _, k) }
channel get(c: client, id: int, k: int): client -> server
channel owner(of: int): server -> client
workload { issue get(me, id, key) to server until owner(_) }`;
  const { nodes, send } = await setUp({ text });
  expect([(await send('/v1/get', '{"k": 2}')).status, nodes.received]).toEqual([501, []]);
  expect(JSON.parse((await send('/openapi.json')).text).paths).toEqual({});
});

test.each([0, 1, 5, 13])(
  'a body may arrive %d bytes short, and be completed later',
  async (late) => {
    const { open, send } = await setUp();
    const peer = await open(get.slice(0, get.length - late));
    // After a whole call on another connection, the gateway has read the first part.
    await send('/v1/get', '{"name": "b"}');
    peer.socket.write(get.slice(get.length - late) + get);
    expect(statusesIn(await peer.read(/value.*value/s))).toBe('200,200');
  },
);

test('the replacement character is valid, but the bytes that it replaces are not', () => {
  expect(parseBody(Buffer.from('"\uFFFD"'))).toBe('\uFFFD');
  expect(() => parseBody(Buffer.from([0x22, 0xef, 0xbf, 0x22]))).toThrow('not UTF-8');
});

test('a pipelined request is sent only after the response to the one before it', async () => {
  const setting = await setUp();
  const { nodes, send, open } = setting;
  const arrived = nextPut(setting);
  const peer = await open(put + get + post('get', '{') + health + get.repeat(300));
  const answer = await arrived;
  await send('/v1/note', '{"text": "another connection does not wait"}');
  await send('/v1/echo', JSON.stringify({ t: { name: '' }, card }));
  expect(nodes.received.map(({ channel }) => channel)).not.toContain('get');
  answer();
  const text = await peer.read(/^(HTTP[^H]+){304}/);
  expect(statusesIn(text)).toBe(`200,200,400,200${',200'.repeat(300)}`);
});

test('nothing runs behind a pipelined request that may still take effect', async () => {
  const { nodes, open } = await setUp({ timeoutMs: 30 });
  const peer = await open(put + get);
  expect(statusesIn(await peer.read())).toBe('504');
  expect(nodes.received.map(({ channel }) => channel)).toEqual(['put']);
});

test.each([0, 2500])('a request for an upgrade after %d headers ends its connection', async (n) => {
  const { open } = await setUp();
  const headers = `${'a:b\r\n'.repeat(n)}Connection: Upgrade\r\nUpgrade: h2c`;
  const peer = await open(get.replace('\r\n\r\n', `\r\n${headers}\r\n\r\n`) + get);
  expect(await peer.read(/\r\n\r\n/)).toMatch(/connection: close/i);
  expect(statusesIn(await peer.read())).toBe('200');
});

test('nothing runs behind a one-way request, unless its caller waives the order', async () => {
  const { nodes, open, send } = await setUp();
  const note = post('note', '{"text": "a"}');
  expect(statusesIn(await (await open(note.repeat(50) + get)).read())).toBe('202');
  await send('/v1/echo', JSON.stringify({ t: { name: '' }, card }));
  expect(nodes.received.map(({ channel }) => channel).sort()).toEqual(['echo', 'note']);

  const peer = await open(note.replace('\r\n', '\r\nPrefer: wait=1, respond-async\r\n') + get);
  expect(statusesIn(await peer.read(/^(HTTP[^H]+){2}/))).toBe('202,200');
});

test('a call in progress never gets the 400 of the malformed request behind it', async () => {
  const setting = await setUp();
  const { nodes, open, raw } = setting;
  expect(statusesIn(await raw('nonsense\r\n\r\n'))).toBe('400');
  expect(statusesIn(await raw(`GET / HTTP/1.1\r\nX: ${'x'.repeat(20_000)}`))).toBe('431');
  const arrived = nextPut(setting);
  const peer = await open(put);
  await arrived;
  peer.socket.write('nonsense\r\n\r\n');
  expect(await peer.read()).toBe('');
  // In one packet, the error may come first. The request must then have no effect.
  const text = await (await open(`${get}nonsense\r\n\r\n`)).read();
  await setting.send('/v1/echo', JSON.stringify({ t: { name: '' }, card }));
  const isSent = nodes.received.some(({ channel }) => channel === 'get');
  expect(statusesIn(text)).toBe(isSent ? '' : '400');
});

test.each([
  ['send nothing', ''],
  ['send half of the headers', 'GET /healthz HTTP/1.1\r\nHo'],
  ['stay after a page', health],
  ['send half of a body', head('put', 100).replace(token, 'wrong')],
])('strangers who %s displace only each other', async (_, bytes) => {
  const { open } = await setUp({ filesMax: 30 });
  const caller = await open(get);
  await caller.read(/value/);
  const first = await open(bytes);
  for (let count = 0; count < 40; count++) await open(bytes);
  await first.read();
  expect(statusesIn(await (await open(get)).read(/value/))).toBe('200');
  caller.socket.write(get);
  expect(statusesIn(await caller.read(/value.*value/s))).toBe('200,200');
});

test("a caller's idle connections displace neither a new one nor a call", async () => {
  const setting = await setUp({ filesMax: 30 });
  const arrived = nextPut(setting);
  const waiting = await setting.open(put);
  const answer = await arrived;
  const first = await setting.open(get);
  await first.read(/value/);
  for (let count = 0; count < 40; count++) {
    expect(statusesIn(await (await setting.open(get)).read(/value/))).toBe('200');
  }
  await first.read();
  answer();
  expect(statusesIn(await waiting.read(/\{\}/))).toBe('200');
});

test('unfinished uploads give way to other requests, small or large', async () => {
  const { open, send } = await setUp();
  const size = 2 << 20;
  const upload = Buffer.from(head('put', size) + ' '.repeat(size - 1));
  const uploads = [];
  for (let count = 0; count < 40; count++) uploads.push(await open(upload));
  expect(statusesIn(await Promise.race(uploads.map(({ read }) => read(/overloaded/))))).toBe('429');
  for (const padding of [0, size - 100]) {
    expect((await send('/v1/get', `{"name": "a"}${' '.repeat(padding)}`)).status).toBe(200);
  }
});

test.each([
  [100, 1000],
  [1 << 20, 16],
])('of 1000 refusals of %i bytes, %i are sent in a second, and all in 20 s', (bytes, expected) => {
  const clock = new TestClock();
  const admission = new Admission(1024, clock);
  let refused = 0;
  for (let count = 0; count < 1000; count++) admission.paceRefusal(bytes, () => refused++);
  clock.advance(1000);
  expect(refused).toBe(expected);
  clock.advance(19_000);
  expect(refused).toBe(1000);
});

test('an endless pipeline is closed, and its requests are not sent', async () => {
  const { nodes, open, send } = await setUp();
  const peer = await open(put + post('get', `{"name": "a"}${' '.repeat(8000)}`).repeat(7000));
  expect(await peer.read()).toBe('');
  expect((await send('/v1/get', '{"name": "a"}')).status).toBe(200);
  expect(nodes.received.filter(({ channel }) => channel === 'get')).toHaveLength(1);
});

test.each(['Host: x\r\nExpect: x', 'No-Host: x'])(
  'a request with %j is admitted like any other, and not queued by Node.js without a limit',
  async (headers) => {
    const peer = await (await setUp()).open(`GET /healthz HTTP/1.1\r\n${headers}\r\n\r\n`);
    expect(statusesIn(await peer.read(/\r\n\r\n/))).toBe('200');
  },
);

test('responses that nobody reads are dropped, oldest first', async () => {
  const { nodes, open, send } = await setUp();
  const { onRequest } = nodes;
  // JSON needs 6 bytes for each of these characters, so two responses exceed the budget.
  const value = '\0'.repeat(6 << 20);
  const stall = async () => {
    nodes.onRequest = ({ fact: [client, id] }) => nodes.reply(client, 'found', [id, value]);
    const peer = await open(get);
    await once(peer.socket, 'readable');
    peer.socket.removeAllListeners('readable');
    return peer;
  };
  const first = await stall();
  await stall();
  first.socket.resume();
  expect((await first.read()).length).toBeLessThan(6 * value.length);
  nodes.onRequest = onRequest;
  expect((await send('/v1/get', '{"name": "a"}')).status).toBe(200);
});

test('`/readyz` is 200 only if every partition answers a probe, which all callers share', async () => {
  const text = `role client external
role server parts 3 {
  done@c(id) :~ put(c, id, _)
  session_error@c(id, "expired") :~ put(c, id, _), id < 0
  session_opened@c(id, 100, 8) :~ session_open(c, id)
}
channel put(c: client, id: int, k: string): client -> server by (k)
channel done(id: int): server -> client
channel session_open(c: client, id: int): client -> server by (c)
channel session_opened(id: int, first: int, count: int): server -> client
channel session_error(id: int, reason: string): server -> client`;
  const { nodes, send } = await setUp({ text });
  let silent = 'server/2';
  nodes.onRequest = ({ node, fact: [client, id] }) =>
    node === silent || nodes.reply(client, 'session_error', [id, 'expired']);
  const pages = await Promise.all([send('/readyz'), send('/readyz'), send('/readyz')]);
  expect(pages.map(({ status }) => status)).toEqual([503, 503, 503]);
  const ids = new Set(nodes.received.map(({ fact }) => Number(fact[1])));
  expect(ids.size).toBeLessThanOrEqual(24);
  expect(Math.max(...ids)).toBeLessThan(0);
  silent = '';
  while ((await send('/readyz')).status !== 200);
  silent = 'server/1';
  expect((await send('/readyz')).status).toBe(503);
});
