/** Tests `bench --peers` against real processes, and its CPU meter against a stand-in. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CpuMeter } from '../../../src/service/measure/cpu-meter.ts';
import { defaultDeploymentOptions } from '../../../src/service/runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../../../src/service/runtime/supervisor/supervisor.ts';
import { shipped, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from '../../tools/cli/support.ts';

test('CPU time is added up across restarts, and is unknown if the last scrape fails', async () => {
  const path = join(freshFolder(), 'metrics');
  const samples = [
    [10, 1],
    [12, 1],
    [1, 2],
    [5, 3],
    [6, 3],
  ];
  const server = createServer((_, response) => {
    const [cpu, start] = samples.shift() ?? [];
    response.end(
      `# HELP process_cpu_seconds_total 7\nprocess_cpu_seconds_total{node="a b"} ${cpu}\nprocess_start_time_seconds ${start}\n`,
    );
  }).listen(path);
  await once(server, 'listening');
  const meter = new CpuMeter({ kind: 'unix', path });
  while (samples.length > 0) await meter.sample();
  expect([meter.seconds, meter.restarts]).toEqual([{ kind: 'ok', value: 2 + 1 + 5 + 1 }, 2]);
  await once(server.close(), 'close');
  await meter.sample();
  expect(meter.seconds).toEqual({ kind: 'err', error: expect.stringContaining('ENOENT') });
});

test.each([
  [['--insecure'], 'need --peers'],
  [['--peers', 'peers.json'], 'either --credentials or --insecure'],
  [['--peers', 'peers.json', '--credentials', 'none'], "credentials in none can't be used"],
  [['--peers', 'peers.json', '--insecure', '--repeats', '2'], '--repeats'],
  [['--peers', 'empty.json', '--insecure'], 'has no entry for server'],
])('%j is a usage error', async (flags, message) => {
  freshFolder();
  const schema = 'compart/peers@1';
  writeFileSync('peers.json', JSON.stringify({ schema, nodes: { server: { address: '/none' } } }));
  writeFileSync('empty.json', JSON.stringify({ schema, nodes: {} }));
  const { status, out, err } = await run('bench', 'kvs.ir', ...flags);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(message);
});

/** Runs the shipped store in the current folder while `use` runs. */
async function withStore(use: () => Promise<void>): Promise<void> {
  const folder = freshFolder();
  const supervisor = new Supervisor(shipped('kvs'), { ...defaultDeploymentOptions, folder });
  try {
    expect(await supervisor.start()).toBeNull();
    await use();
  } finally {
    await supervisor.stop();
  }
}

const brief = ['--peers', 'peers.json', '--duration', '1', '--warmup', '0', '--clients', '4'];
/** Its ids do not start at 0. */
const identity = ['--credentials', 'credentials/clients/gateway-1'];

test('a second run passes on the data and request ids of the first', soak, () =>
  withStore(async () => {
    const first = await run('bench', 'kvs.ir', ...brief, ...identity);
    expectOneScreen(first.out, /^\[ok\] The deployment of kvs serves/);
    const second = await run('bench', 'kvs.ir', ...brief, ...identity, '--json');
    expect(JSON.parse(second.out)).toMatchObject({
      verdict: 'ok',
      history: { verdict: 'linearizable', lost: 0 },
      nodes: [{ name: 'server', cpuMsPerCommand: expect.any(Number), problem: null }],
    });
    expect([first.status, second.status]).toEqual([0, 0]);
  }),
);

test('the error says why a node refuses, or cannot be reached', soak, () =>
  withStore(async () => {
    const errorOf = async (...argv: readonly string[]): Promise<string> => {
      const { status, err } = await run('bench', ...argv, ...brief);
      expect(status).toBe(4);
      return err;
    };
    writeFileSync('kvs.ir', shippedSource('kvs').text.replaceAll('stored', 'saved'));
    expect(await errorOf('kvs.ir', ...identity)).toMatch(/server: .*plan/);
    expect(await errorOf('kvs.ir', '--insecure')).toMatch(/server: .*(TLS|credentials)/);
    const peers = JSON.parse(readFileSync('peers.json', 'utf8'));
    peers.nodes.server.address = '/none';
    writeFileSync('peers.json', JSON.stringify(peers));
    expect(await errorOf('kvs.ir', ...identity)).toContain('server: ENOENT');
  }),
);
