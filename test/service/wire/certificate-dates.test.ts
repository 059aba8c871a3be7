/** A certificate outside its validity period is called so, whichever side has it. */

import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DIRECTORY_SCHEMA } from '../../../src/service/client/catalog.ts';
import { connect } from '../../../src/service/client/connect.ts';
import { Authority, operatorIds } from '../../../src/service/runtime/authority.ts';
import { listenAt, wallClockMs } from '../../../src/service/wire/sockets.ts';
import { shippedSource } from '../../support/protocols.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { serviceOf } from '../client/support.ts';

const service = serviceOf(shippedSource('kvs').text);
const ids = [{ role: 'client', first: 0, count: 4 }, operatorIds];

/** Issues certificates for two days, from this many days after today. */
const authorityAt = (day: number) =>
  Authority.open({ folder: 'ca', nowMs: wallClockMs() + day * 86_400_000, days: 2 });

test.each([
  [-5, 0, 'the certificate of this process has expired'],
  [5, 0, 'the certificate of this process is not yet valid'],
  [0, -5, "the node's certificate has expired"],
  [0, 5, "the node's certificate is not yet valid"],
])('a client of day %i and a node of day %i: %s', async (clientDay, nodeDay, message) => {
  freshFolder();
  await authorityAt(-10);
  const address = { kind: 'unix', path: resolve('node.sock') } as const;
  const [accept, onUnauthenticated] = [vi.fn(), vi.fn()];
  const ofNode = await (await authorityAt(nodeDay)).issueNode('server');
  const options = { credentials: ofNode, handshakeMs: 60_000, handshakesMax: 9, onUnauthenticated };
  const listener = await listenAt(address, options, accept);
  if (listener.kind === 'ok') onTestFinished(listener.value.close);
  const credentials = await (await authorityAt(clientDay)).issueClient(null, ids);
  const peers = new Map([['server', { address, metrics: null }]]);
  await expect(connect(service, { peers, credentials })).rejects.toThrow(message);
  if (clientDay === 0) return;
  expect(accept).not.toHaveBeenCalled();
  expect(onUnauthenticated.mock.lastCall?.[0]).toMatch(
    /peer's certificate (has expired|is not yet)/,
  );
});

test('no command starts with an expired certificate', async () => {
  freshFolder();
  const authority = await authorityAt(-5);
  await authority.issueClient('admin', ids);
  await authority.issueNode('server');
  const nodes = { server: { address: '127.0.0.1:1' } };
  writeFileSync('fixed.json', JSON.stringify({ schema: 'compart/peers@1', nodes }));
  writeFileSync('managed.json', JSON.stringify({ schema: DIRECTORY_SCHEMA, groups: [{}] }));
  vi.stubEnv('COMPART_TOKEN', 'a'.repeat(64));
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const line of [
    'status --peers managed.json --credentials ca',
    'node kvs.ir --name server --folder d --peers fixed.json --credentials ca',
    'gateway kvs.ir --listen 127.0.0.1:1 --peers fixed.json --credentials ca/clients/admin',
    'bench kvs.ir --peers fixed.json --credentials ca/clients/admin',
  ]) {
    const { status, err } = await run(...line.split(' '));
    expect(err.replaceAll(/\s+/g, ' ')).toContain('the certificate expired on');
    expect(status).not.toBe(0);
  }
});
