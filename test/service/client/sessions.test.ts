/** Sessions in the service description and the client library, against scripted nodes. */
import { expect, test } from 'vitest';
import type { ClientSettings } from '../../../src/service/client/client.ts';
import { printClient } from '../../../src/service/emit/client.ts';
import { openApiDocument } from '../../../src/service/gateway/openapi.ts';
import { scriptedClient, serviceOf } from './support.ts';

/** The channels of the expansion, on three members. `peek` is not a `once` request. */
const text = `
role client external
role server[3] {
  done@c(id) :~ put(c, id, _)
  seen@c(id) :~ peek(c, id)
  session_error@c(id, "expired") :~ put(c, id, _), id < 0
  session_opened@c(id, 100, 8) :~ session_open(c, id)
}
channel put(c: client, id: int, v: string): client -> server
channel peek(c: client, id: int): client -> server
channel done(id: int): server -> client
channel seen(id: int): server -> client
channel session_open(c: client, id: int): client -> server
channel session_opened(id: int, first: int, count: int): server -> client
channel session_error(id: int, reason: string): server -> client`;

function setUp(ids = 4, settings: ClientSettings = {}) {
  const scripted = scriptedClient(text, ids, settings);
  const { nodes, pass } = scripted;
  let nonce: unknown = null;
  /** The requests since the last look. A `session_open` shows only its receiver. */
  const sent = (): string[] =>
    nodes.received.splice(0).map(({ node, channel, fact }) => {
      if (channel !== 'session_open') return `${node} ${fact}`;
      nonce = fact[1];
      return `${node} open`;
    });
  /** Answers the latest `session_open` that `sent` has shown. */
  const grant = async (first: number, count = 1000): Promise<void> => {
    nodes.reply(10, 'session_opened', [nonce, first, count]);
    await pass(1);
  };
  /** Makes one call, which is answered at once unless it waits for a block. */
  const put = async (): Promise<string[]> => {
    nodes.onRequest = ({ channel, fact }) =>
      channel === 'put' && nodes.reply(fact[0], 'done', [fact[1]]);
    scripted.call('put', { v: 'a' });
    await pass(1);
    return sent();
  };
  return { ...scripted, sent, grant, put, nonce: () => nonce };
}

test('the session channels are no requests, and only `once` requests are always retried', () => {
  const service = serviceOf(text);
  expect(service.requests).toMatchObject([
    { name: 'put', session: 0, retryMs: 500, until: [{ channel: 'done' }] },
    { name: 'peek', retryMs: null, until: [{ channel: 'seen' }] },
  ]);
  expect(service.requests[1]).not.toHaveProperty('session');
  expect(service.sessions).toMatchObject([
    {
      open: { name: 'session_open', client: [0], id: [1], retryMs: 500 },
      opened: 'session_opened',
      error: 'session_error',
    },
  ]);
  const [types] = printClient(service).split('export const service');
  expect(types).not.toContain('session');
  const document = openApiDocument(service);
  expect(JSON.stringify(document)).not.toContain('session_');
  for (const status of [410, 422]) {
    expect(document).toHaveProperty(['paths', '/v1/put', 'post', 'responses', status]);
    expect(document).not.toHaveProperty(['paths', '/v1/peek', 'post', 'responses', status]);
  }
});

test('one block serves all client ids, and other requests do not wait for it', async () => {
  const messages: string[] = [];
  const { nodes, call, pass, sent, grant, nonce } = setUp(4, {
    onMessage: (channel) => messages.push(channel),
  });
  call('put', { v: 'a' });
  call('put', { v: 'b' });
  call('peek', {});
  await pass(1);
  expect(sent()).toEqual(['server:0 open', 'server:0 12,1']);
  nodes.reply(10, 'session_opened', [Number(nonce()) + 1, 50, 10]);
  await pass(1);
  expect(sent()).toEqual([]);
  await grant(100);
  await grant(7000);
  call('put', { v: 'c' });
  await pass(1);
  expect(sent()).toEqual(['server:0 10,100,a', 'server:0 11,101,b', 'server:0 13,102,c']);
  expect(messages).toEqual([]);
});

test('`session_open` goes to the next member when it is late or a connection breaks', async () => {
  const { nodes, call, pass, sent, nonce } = setUp();
  call('put', { v: 'a' });
  await pass(1);
  expect(sent()).toEqual(['server:0 open']);
  const first = nonce();
  await pass(600);
  expect(sent()).toEqual(['server:1 open']);
  nodes.kill('server:1');
  await pass(1);
  expect(sent()).toEqual(['server:2 open']);
  expect(nonce()).toBe(first);
});

test('`session_open` backs off', async () => {
  const { call, pass, sent } = setUp();
  call('put', { v: 'a' });
  await pass(3900);
  // It is sent every 0.5 s until 2.5 s, and then after 3.3 s.
  expect(sent()).toHaveLength(7);
});

test('the next block is fetched before this one runs out', async () => {
  const { put, grant, sent } = setUp();
  await put();
  await grant(100, 4);
  expect(sent()).toEqual(['server:0 10,100,a']);
  expect(await put()).toEqual(['server:0 10,101,a']);
  expect(await put()).toEqual(['server:0 open', 'server:0 10,102,a']);
  expect(await put()).toEqual(['server:0 10,103,a']);
  expect(await put()).toEqual([]);
  await grant(200, 4);
  expect(sent()).toEqual(['server:0 10,200,a']);
});

test('a busy client replaces an ageing block in the background, and an idle one first', async () => {
  const { put, grant, sent, pass } = setUp();
  await put();
  await grant(100);
  sent();
  await pass(3000);
  expect(await put()).toEqual(['server:0 open', 'server:0 10,101,a']);
  await grant(2000);
  expect(await put()).toEqual(['server:0 10,2000,a']);
  await pass(6000);
  expect(await put()).toEqual(['server:0 open']);
  await grant(4000);
  expect(sent()).toEqual(['server:0 10,4000,a']);
});

test('`session_error` rejects its call, and an expired block is given up once', async () => {
  const { nodes, call, pass, sent, grant } = setUp();
  const calls = ['a', 'b', 'c'].map((v) => call('put', { v }));
  await pass(1);
  sent();
  await grant(100);
  nodes.reply(10, 'session_error', [99, 'expired']);
  nodes.reply(10, 'session_error', [100, 'fault']);
  nodes.reply(11, 'session_error', [101, 'expired']);
  await pass(1);
  expect(calls.map(({ outcome }) => outcome)).toEqual(['fault', 'expired', 'pending']);
  sent();
  call('put', { v: 'd' });
  await pass(1);
  expect(sent()).toEqual(['server:0 open']);
  await grant(2000);
  nodes.reply(12, 'session_error', [102, 'expired']);
  await pass(1);
  call('put', { v: 'e' });
  await pass(1);
  expect(sent()).toEqual(['server:0 11,2000,d', 'server:0 12,2001,e']);
});

test('calls that wait for a block are queued, time out and are closed as unsent', async () => {
  const { nodes, client, call, pass } = setUp(1, { queueMax: 1 });
  const calls = [1000, 20_000, 20_000].map((timeoutMs) => call('put', { v: '' }, { timeoutMs }));
  await pass(1100);
  expect(calls.map(({ outcome }) => outcome)).toEqual(['unavailable', 'pending', 'overloaded']);
  expect(calls[0]?.message).toBe('no session was opened in 1000 ms, so the request was not sent');
  // The connections may lead to a host that has vanished.
  await pass(4000);
  expect(nodes.dials).toBe(6);
  client.close();
  await pass(1);
  expect(calls[1]?.outcome).toBe('closed');
  expect(nodes.received.filter(({ channel }) => channel === 'put')).toEqual([]);
});

test('a refusal fails a call that waits for a block at once', async () => {
  const { call, pass } = scriptedClient(text, 1, {}, (nodes) => {
    nodes.refusal = { reason: 'plan-hash', detail: 'another plan' };
  });
  const refused = call('put', { v: 'a' });
  await pass(1);
  expect(refused.outcome).toBe('mismatch');
});
