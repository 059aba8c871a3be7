/** The server of `optimize explore`: whom it answers, what it reads, and its jobs. */

import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { shippedSource } from '../../support/protocols.ts';
import { freshFolder, run } from '../cli/support.ts';
import { hostileProgram, Served } from './support.ts';

let served: Served;
let folder: string;

beforeAll(async () => {
  folder = freshFolder();
  mkdirSync('jobs');
  writeFileSync('secret.ir', 'the secret');
  vi.stubEnv('TMPDIR', join(folder, 'jobs'));
  served = await Served.start();
  vi.unstubAllEnvs();
});

afterAll(() => served.stop());

async function call(path: string, headers = {}, body?: object): Promise<IncomingMessage> {
  const { hostname, port, search } = served.url;
  const method = body === undefined ? 'GET' : 'POST';
  const sent = request({ hostname, port, path: path.replace('?!', search), method, headers });
  return (await once(sent.end(body && JSON.stringify(body)), 'response'))[0];
}

const job = (command: string, input: unknown, flags = {}) => ({ command, name: 'a', input, flags });

test.each([
  ['/?!', {}, 200],
  ['/', {}, 401],
  ['/?token=guess', {}, 401],
  ['/?!', { host: 'rebound.example' }, 403],
  ['/?!', { origin: 'http://other.example' }, 403],
  ['/?!', { origin: 'null' }, 403],
  ['/secret.ir?!', {}, 404],
  ['/../../etc/passwd?!', {}, 404],
])('GET %s with %j gets status %i', async (path, headers, status) => {
  expect((await call(path, headers)).resume().statusCode).toBe(status);
});

test('it does not listen on other addresses, and a taken port is an error', async () => {
  const [refused] = await once(connect(Number(served.url.port), '127.0.0.2'), 'error');
  expect(refused.code).toBe('ECONNREFUSED');
  const second = await run('explore', '--port', served.url.port);
  expect([second.status, second.err]).toEqual([4, expect.stringContaining('EADDRINUSE')]);
});

test('a job cannot read a file, pass other flags or run another command', async () => {
  for (const body of [
    job('sim', `import "${join(folder, 'secret.ir')}"`),
    job('sim', `import "b.ir"\n// #file b.ir\nimport "../../secret.ir"`),
    job('sim', hostileProgram, { functions: 'evil.mjs' }),
    job('sim', hostileProgram, { seed: '0 --out x' }),
    job('run', hostileProgram),
  ]) {
    const response = await call('/jobs?!', {}, body);
    expect([response.statusCode, (await text(response)).includes('the secret')]).toEqual([
      400,
      false,
    ]);
  }
  expect((await call('/jobs', {}, job('sim', hostileProgram))).resume().statusCode).toBe(401);
});

test('a job ends with the document that the command prints', async () => {
  const body = { ...job('sim', hostileProgram, { commands: 2 }), name: '../../escaped' };
  const lines = (await text(await call('/jobs?!', {}, body))).trim().split('\n');
  const { status, output } = JSON.parse(lines.at(-1) ?? '');
  // The document names the file of each clause, and the server has made that name harmless.
  const file = '______escaped.ir';
  writeFileSync(file, hostileProgram);
  const direct = await run('sim', file, '--commands', '2', '--events', '--json');
  expect([status, output, existsSync('escaped.ir')]).toEqual([1, direct.out, false]);
});

test('closing the connection cancels a job, and Ctrl-C stops the server', async () => {
  const response = await call('/jobs?!', {}, job('verify', shippedSource('paxos').text));
  await once(response, 'data');
  expect(readdirSync('jobs')).toHaveLength(1);
  response.destroy();
  await vi.waitUntil(() => readdirSync('jobs').length === 0, { timeout: 600_000 });
  expect(await served.stop()).toBe(130);
});
