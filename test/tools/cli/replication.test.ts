/** The flags `--tolerate` and `--log`. */

import { readFileSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { groupBy } from '../../../src/base/collections.ts';
import { servicePath } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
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

test(
  '`sim` crashes the hosts that `run` starts, and a fixed deployment has no directory',
  soak,
  async () => {
    const { out } = await run('run', counter, '--tolerate=1', '--for=1');
    const rows = [...out.matchAll(/^(\S+:\d) +(\d+) /gm)];
    const hosts = Array.from(groupBy(rows, ([, , pid]) => pid).values(), (nodes) =>
      nodes.map(([, name]) => name).toSorted(),
    );
    expect(hosts).toEqual([
      ['acceptor:0', 'counter:0', 'proposer:0'],
      ['acceptor:1', 'counter:1', 'proposer:1'],
      ['acceptor:2', 'counter:2'],
    ]);
    const simulated = await run(
      'sim',
      counter,
      '--tolerate=1',
      '--faults=crash',
      '--events',
      '--json',
    );
    const events: readonly { kind: string; node: string }[] = JSON.parse(simulated.out).events;
    const crashed = events.filter(({ kind }) => kind === 'crash').map(({ node }) => node);
    expect(hosts).toContainEqual(crashed.toSorted());
  },
);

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

describe('reports use the names and lines of the program as written', () => {
  const added = /safe_|new_|replied_|execute|session|replica\.ir|paxos\.ir|p2[ab]/;
  const accounts = servicePath('accounts');

  test('check', async () => {
    const { out } = await run('check', accounts, '--tolerate', '1');
    expect(out.replace(/\s+/g, ' ')).toContain('3 channels, 10 clauses, bank replicated by paxos');
  });

  test('analyze', async () => {
    const { out } = await run('analyze', accounts, '--tolerate', '1', 'bank');
    expect(out).toMatch(/partitioning keys +balance\(account\)/);
    expect(out).not.toMatch(added);
  });

  test('--why, unless it is verbose', async () => {
    const flags = [
      '--tolerate',
      '1',
      '--commands',
      '2',
      '--clients',
      '1',
      '--why',
      'outcome(1, _)',
    ];
    const { out } = await run('sim', accounts, ...flags);
    expect(out).toMatch(/accounts\.ir:\d+ +outcome@client:0\(1, true\).*changed\(.*deposit@/s);
    expect(out).not.toMatch(added);
    expect((await run('sim', accounts, ...flags, '--verbose')).out).toContain('replica.ir');
  });

  test('a violated invariant', async () => {
    const invariant = 'invariant small: withdraw(_, _, a, n), changed(a, _) => n < 10';
    writeFileSync('bank.ir', `${readFileSync(accounts, 'utf8')}\n${invariant}\n`);
    const { out } = await run('sim', 'bank.ir', '--tolerate', '1', '--keys', '2');
    expect(out).toMatch(/small: withdraw\(.*Causes.*client:\d +sends withdraw\(client:\d/s);
    expect(out).toMatch(/bank:\d +derives changed\(/);
    expect(out).not.toMatch(added);
  });
});

test("a program's own parameter `f` does not let more replicas crash", async () => {
  writeFileSync('own.ir', `param f = 7\n${readFileSync(counter, 'utf8')}`);
  const { out } = await run('sim', 'own.ir', '--tolerate', '1', '--faults', 'all');
  expect(out).toMatch(/^\[ok\]/);
});

describe('a command that faults', () => {
  beforeEach(() => {
    const text = `role client external
      role s sequential replicated by raft {
        share@c(id, 60 / n) :~ divide(c, id, n)
      }
      channel divide(c: client, id: int, n: int): client -> s once
      channel share(id: int, n: int): s -> client
      workload { issue divide(me, id, below(3)) to s until share(id, _) }`;
    writeFileSync('share.ir', text);
  });
  const report = /Faulted +`\/` divides by zero, so the command was rejected \(share\.ir:3\)/;

  test('is reported with its cause and line', async () => {
    expect((await run('sim', 'share.ir', '--commands', '20')).out).toMatch(report);
  });

  test('is reported at the same line in a plan', soak, async () => {
    expect((await run('share.ir', '--cost', 'throughput')).status).toBe(0);
    const { out, err } = await run('sim', 'latest', '--commands', '20');
    expect(out).toMatch(report);
    expect(err).not.toContain('warning');
  });
});
