/** The connections between the threads of one host behave like sockets. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { LocalNetwork } from '../../../src/service/wire/local-network.ts';
import type { Address, Clock, Stream, StreamEvents } from '../../../src/service/wire/stream.ts';
import {
  type BridgeMessage,
  ThreadBridge,
  windowBytes,
} from '../../../src/service/wire/thread-bridge.ts';

const address: Address = { kind: 'tcp', host: '127.0.0.1', port: 1 };

const timers: (() => void)[] = [];
const clock: Clock = {
  now: () => 0,
  after: (_, call) => {
    timers.push(call);
    return () => undefined;
  },
};

async function settle(): Promise<void> {
  for (let turn = 0; turn < 100; turn++) {
    for (const call of timers.splice(0)) call();
    await nextTurn();
  }
}

/** Returns the network of a new thread of `host`, and the function that ends that thread. */
function threadOf(host: LocalNetwork) {
  const network = new LocalNetwork();
  let isAlive = true;
  const postTo = (end: () => ThreadBridge) => (message: BridgeMessage) => {
    const copy = structuredClone(message);
    setImmediate(() => isAlive && end().handle(copy));
  };
  const outer: ThreadBridge = new ThreadBridge({
    network: host,
    clock,
    post: postTo(() => inner),
    side: 0,
  });
  const inner: ThreadBridge = new ThreadBridge({
    network,
    clock,
    post: postTo(() => outer),
    side: 1,
  });
  const kill = (): void => {
    isAlive = false;
    outer.close();
  };
  return { network, kill };
}

async function connection(from: LocalNetwork, to: LocalNetwork) {
  const seen: string[] = [];
  const recorder = (end: string): StreamEvents => ({
    onBytes: (chunk) => seen.push(`${end} reads ${chunk.subarray(0, 8)}`),
    onClosed: () => seen.push(`${end} is closed`),
  });
  let server: Stream | undefined;
  const unlisten = to.listen(address, (stream, identities) => {
    expect(identities).toEqual(['ann']);
    server = stream;
    return recorder('server');
  });
  await settle();
  const dial = () =>
    from.connect(address, ['ann'], { ...recorder('client'), onOpen: () => undefined });
  const client = defined(dial(), 'it needs no socket');
  await settle();
  return { seen, dial, unlisten, client, server: defined(server, 'it is accepted') };
}

test.for([
  ['host', 'first'],
  ['first', 'host'],
  ['first', 'second'],
] as const)('the %s thread talks to the %s thread', async ([from, to]) => {
  const host = new LocalNetwork();
  const networks = { host, first: threadOf(host).network, second: threadOf(host).network };
  const { seen, dial, unlisten, client, server } = await connection(networks[from], networks[to]);
  server.write(Buffer.from('a'));
  await settle();
  client.write(Buffer.from('b'));
  client.write(Buffer.from('c'));
  client.end();
  await settle();
  expect(seen.filter((line) => line.startsWith('client'))).toEqual([
    'client reads a',
    'client is closed',
  ]);
  expect(seen.filter((line) => line.startsWith('server'))).toEqual([
    'server reads b',
    'server reads c',
    'server is closed',
  ]);
  unlisten();
  await settle();
  expect(dial()).toBeNull();
});

test('a paused reader holds back a writer in another thread, and then gets everything', async () => {
  const host = new LocalNetwork();
  const { seen, client, server } = await connection(host, threadOf(host).network);
  server.pause();
  const numbers = Array.from({ length: 80 }, (_, index) => `${index}`.padStart(8));
  for (const number of numbers) client.write(Buffer.alloc(windowBytes / 8, number));
  await settle();
  expect(client.queued()).toBeGreaterThan(7 * windowBytes);
  server.resume();
  await settle();
  expect(seen).toEqual(numbers.map((number) => `server reads ${number}`));
});

test('a thread that ends closes its connections, and its address is free', async () => {
  const host = new LocalNetwork();
  const thread = threadOf(host);
  const { seen, dial } = await connection(host, thread.network);
  thread.kill();
  await settle();
  expect([seen, dial()]).toEqual([['client is closed'], null]);
});

test('a connection to a listener that has just stopped is closed', async () => {
  const host = new LocalNetwork();
  const { seen, dial, unlisten } = await connection(host, threadOf(host).network);
  unlisten();
  expect(dial()).not.toBeNull();
  await settle();
  expect(seen).toEqual(['client is closed']);
});
