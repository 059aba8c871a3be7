/** The connections between the nodes of one host behave like sockets. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { LocalNetwork } from '../../../src/service/wire/local-network.ts';
import type { Address, Dial, Stream, StreamEvents } from '../../../src/service/wire/stream.ts';

const address: Address = { kind: 'tcp', host: '127.0.0.1', port: 1 };

const noSockets: Dial = () => {
  throw new Error('a socket was opened');
};

/** Dials a listener of the same host. `seen` has the events of both ends, in their order. */
function connection(onAccept: (stream: Stream) => void = () => undefined) {
  const seen: string[] = [];
  const recorder = (end: string): StreamEvents => ({
    onBytes: (chunk) => seen.push(`${end} reads ${chunk}`),
    onClosed: () => seen.push(`${end} is closed`),
  });
  const network = new LocalNetwork();
  let server: Stream | undefined;
  const unlisten = network.listen(address, (stream, identities) => {
    server = stream;
    seen.push(`server accepts ${identities}`);
    onAccept(stream);
    return recorder('server');
  });
  const events = { ...recorder('client'), onOpen: () => seen.push('client is open') };
  const dial = () => network.dialer(noSockets, ['ann'])(address, events, 'node');
  return { seen, dial, unlisten, client: dial(), server: () => defined(server, 'it is accepted') };
}

async function opened(): Promise<ReturnType<typeof connection>> {
  const made = connection();
  expect(made.seen).toEqual([]);
  await nextTurn();
  expect(made.seen.splice(0)).toEqual(['server accepts ann', 'client is open']);
  return made;
}

test('bytes arrive later and in order, and the writer may reuse its buffer', async () => {
  const { seen, client, server } = await opened();
  const buffer = Buffer.from('a');
  expect(client.write(buffer)).toBe(true);
  client.write(buffer.fill('b'));
  server().write(buffer.fill('c'));
  expect(seen).toEqual([]);
  await nextTurn();
  expect(seen).toEqual(['server reads a', 'server reads b', 'client reads c']);
});

test('a paused reader holds back the bytes, and the end behind them', async () => {
  const { seen, client, server } = await opened();
  server().pause();
  client.write(Buffer.from('last'));
  client.end();
  client.write(Buffer.from('too late'));
  await nextTurn();
  expect([seen, client.queued()]).toEqual([[], 4]);
  server().resume();
  await nextTurn();
  expect(seen).toEqual(['server reads last', 'server is closed', 'client is closed']);
});

test('closing drops what is unread, and tells each end once', async () => {
  const { seen, client, server } = await opened();
  client.write(Buffer.from('lost'));
  server().close();
  await nextTurn();
  client.close();
  server().end();
  await nextTurn();
  expect([seen, client.queued()]).toEqual([['server is closed', 'client is closed'], 0]);
});

test('either end may close before the connection is open', async () => {
  const abandoned = connection();
  abandoned.client.close();
  const refused = connection((stream) => stream.close());
  await nextTurn();
  expect(abandoned.seen).toEqual(['client is closed']);
  expect(refused.seen.slice(2)).toEqual(['server is closed', 'client is closed']);
});

test('an address at which this host no longer listens needs a socket', async () => {
  const { dial, unlisten } = await opened();
  unlisten();
  expect(dial).toThrow('a socket was opened');
});
