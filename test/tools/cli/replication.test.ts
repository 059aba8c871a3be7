/** The flags `--tolerate` and `--log`. */

import { writeFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { servicePath } from '../../support/services.ts';
import { expectOneScreen, freshFolder, run } from './support.ts';

beforeEach(() => {
  freshFolder();
});

const counter = servicePath('counter');

test.each([
  [['--tolerate', '1'], 8],
  [['--tolerate', '2'], 13],
  [['--log', 'raft'], 3],
  [['--log', 'raft', '--tolerate', '2'], 5],
])('with %j the counter runs on %i processes', async (flags, count) => {
  const { status, out, err } = await run('sim', counter, '--commands', '1', '--events', ...flags);
  expect(status, err).toBe(0);
  expect(new Set(out.match(/\b(counter|proposer|acceptor):\d/g)).size).toBe(count);
});

test('a replicated role is simulated, with the role as the model of its history', async () => {
  const { status, out } = await run('sim', counter, '--tolerate', '1', '--commands', '20');
  expect(status).toBe(0);
  expectOneScreen(out, /^\[ok\]/);
  expect(out).toMatch(/History +linearizable: 20 operations/);
});

test.each([
  [['--tolerate', 'one'], /--tolerate/],
  [['--tolerate', '-1'], /--tolerate/],
  [['--log', 'rfat'], /there is no log `rfat`/],
])('%j is refused', async (flags, message) => {
  const { status, err } = await run('check', counter, ...flags);
  expect(status).toBe(2);
  expect(err).toMatch(message);
});

test('`--tolerate` points at a role if none has state', async () => {
  writeFileSync(
    'echo.ir',
    `role client external
role server {
  pong@c() :~ ping(c)
}
channel ping(c: client): client -> server
channel pong(): server -> client
`,
  );
  const { status, err } = await run('sim', 'echo.ir', '--tolerate', '1');
  expect(status).toBe(2);
  expect(err).toMatch(/IR0807.*role server \{\n[ |]*\^+.*remove `--tolerate`/s);
});
