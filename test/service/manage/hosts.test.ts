/** A controller directs `optimize host` processes, each at a loopback address of its own. */

import { randomInt } from 'node:crypto';
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { controlClient } from '../../../src/service/wire/host-control.ts';
import { fileNameOf, readCredentials } from '../../../src/service/wire/identity.ts';
import type { ControllerFile } from '../../../src/tools/cli/commands/manage/controller.ts';
import { checkedOf, readImport } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { deploymentToken, type Running, start } from '../client/deployment.ts';
import { counters, managed } from './support/programs.ts';

const access = ['--peers=controller/peers.json', '--credentials=credentials/clients/admin'];

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await sleep(200);
}

/** What `emit --format compose` would start for `counters.ir`, in the current folder. */
class Cluster {
  readonly hosts: Running[] = [];
  readonly #subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
  readonly #count: number;

  constructor(count: number) {
    this.#count = count;
  }

  async deploy(text: string): Promise<Running> {
    writeFileSync('counters.ir', text);
    expect(await run('credentials', 'counters.ir')).toMatchObject({ status: 0 });
    const checked = checkedOf({ name: 'counters.ir', text }, { readImport });
    const numbers = Array.from({ length: this.#count }, (_, number) => number);
    const file: ControllerFile = {
      platform: { hosts: numbers.map((number) => this.contactOf(number)) },
      functions: null,
      autoscale: {},
      first: await managed({ texts: { running: checked, original: checked } }),
    };
    writeFileSync('controller.json', JSON.stringify(file));
    const controller = this.startController();
    await Promise.all(numbers.map((number) => this.startHost(number)));
    for (const number of numbers) await this.untilReady(number);
    return controller;
  }

  contactOf(number: number) {
    const identity = this.#count === 1 ? 'counters' : `counters:${number % 3}`;
    return { host: `${this.#subnet}.${number + 1}`, port: 6999, identity };
  }

  startController(): Promise<Running> {
    const flags = ['--folder=controller', '--credentials=credentials'];
    return start(['controller', ...flags], /up to date|no orders/, deploymentToken);
  }

  async startHost(number: number): Promise<void> {
    const { host, identity } = this.contactOf(number);
    const own = fileNameOf(identity);
    const flags = [`--folder=host-${number}`, `--credentials=credentials/nodes/${own}`];
    const addresses = [`--listen=${host}:6999`, `--metrics=${host}:9000`];
    this.hosts[number] = await start(['host', ...flags, ...addresses], /"host".*listening/);
  }

  get(number: number, path: string): Promise<Response> {
    return fetch(`http://${this.contactOf(number).host}:9000${path}`);
  }

  untilReady(number: number): Promise<void> {
    return until(async () => (await this.get(number, '/readyz')).ok);
  }

  /** Repeats one request at a host until it is answered, and resolves with its ticket. */
  async take(number: number): Promise<number> {
    const authorization = `Bearer ${deploymentToken}`;
    const headers = { authorization, 'idempotency-key': `${randomInt(2 ** 40)}` };
    const url = `http://${this.contactOf(number).host}:8080/v1/take`;
    for (; ; await sleep(200)) {
      const response = await fetch(url, { method: 'POST', headers, body: '{"k": 1}' });
      if (response.ok) return ((await response.json()) as { n: number }).n;
      expect(response.status).toBeGreaterThan(502);
    }
  }
}

function groupsOn(number: number): string {
  return `${readdirSync(`host-${number}`).filter((name) => /^g\d/.test(name))}`;
}

test('a host obeys only its controller, and starts again without it', async () => {
  freshFolder();
  const cluster = new Cluster(1);
  const controller = await cluster.deploy(counters);
  expect(await cluster.take(0)).toBe(1);
  const admin = readCredentials('credentials/clients/admin');
  const send = controlClient(cluster.contactOf(0), admin);
  await expect(send({ remove: ['g2'], put: {} })).rejects.toThrow(/hang up|ECONNRESET/);

  const refused = await run('apply', 'counters.ir', '--tolerate=1', ...access);
  expect(refused.status).toBe(2);
  expect(refused.err).toMatch(/needs 3 hosts.*has 1.*--machines 1/s);

  expect(await controller.stop()).toBe(0);
  await cluster.hosts[0]?.stop('SIGKILL');
  await cluster.startHost(0);
  await cluster.untilReady(0);
  expect(await cluster.take(0)).toBe(2);

  const { host } = cluster.contactOf(0);
  const flags = [
    '--credentials=credentials/nodes/counters',
    `--listen=${host}:1`,
    `--metrics=${host}:2`,
  ];
  const fixed = await run('host', '--folder=host-0/g2/data', ...flags);
  expect([fixed.status, fixed.err]).toEqual([4, expect.stringContaining('--fixed')]);

  // A controller without its records takes the deployment for a new one.
  renameSync('controller', 'lost');
  const forgetful = await cluster.startController();
  await until(() => forgetful.output().includes('has no record (g1, g2)'));
  expect(await cluster.take(0)).toBe(3);
  expect(await cluster.hosts[0]?.stop()).toBe(0);
});

test('groups come and go inside the hosts, which all serve HTTP', soak, async () => {
  freshFolder();
  const cluster = new Cluster(4);
  let controller = await cluster.deploy(`${counters}\nreplicate all by raft tolerating 1\n`);
  const apply = async (...flags: readonly string[]) =>
    expect(await run('apply', 'counters.ir', ...flags, ...access)).toMatchObject({
      out: expect.stringContaining('[ok] Applied'),
    });
  let tickets = 0;
  const takeAt = async (...hosts: readonly number[]): Promise<void> => {
    for (const host of hosts) expect(await cluster.take(host)).toBe(++tickets);
  };
  await takeAt(0, 1, 2, 3);
  await apply('--groups=2');
  expect([0, 1, 2].map(groupsOn)).toEqual(['g1,g2,g3', 'g1,g2,g3', 'g1,g2,g3']);
  expect(await (await cluster.get(1, '/metrics')).text()).toMatch(/^compart_ready.*"g3".* 1$/m);
  await takeAt(0, 1, 2);

  // New groups avoid a host that is down. It catches up later, also with another controller.
  await cluster.hosts[0]?.stop('SIGKILL');
  await takeAt(1, 2);
  await apply();
  await controller.stop('SIGKILL');
  controller = await cluster.startController();
  await cluster.startHost(0);
  // The first controller may have died before it had removed the old groups from every host.
  await until(() => groupsOn(0) === '' && [1, 2, 3].every((host) => groupsOn(host) === 'g4,g5'));
  await cluster.untilReady(0);
  await takeAt(0, 1, 2);

  // The nodes of a lost volume stay down while their host runs, until their groups are replaced.
  await cluster.hosts[1]?.stop('SIGKILL');
  rmSync('host-1', { recursive: true });
  await cluster.startHost(1);
  await until(() => /g5\/counters.*state is lost/.test(cluster.hosts[1]?.output() ?? ''));
  await takeAt(1);
  const status = await run('status', ...access);
  expect(status.out).toMatch(/\[degraded\].*g5\/counters:/s);
  await apply();
  await until(() => [0, 1, 2].every((host) => groupsOn(host) === 'g6,g7'));
  await cluster.untilReady(1);
  await takeAt(0, 1, 2);
  expect(await run('status', ...access)).toMatchObject({ status: 0 });
});

test('`apply` follows its change through an outage of the directory', soak, async () => {
  freshFolder();
  const cluster = new Cluster(3);
  const controller = await cluster.deploy(`${counters}\nreplicate all by raft tolerating 1\n`);
  // Without a controller, the change cannot end before the outage begins.
  await controller.stop();
  const apply = await start(['apply', 'counters.ir', '--groups=2', ...access], /buckets left/);
  const stopped = [0, 1];
  for (const host of stopped) await cluster.hosts[host]?.stop('SIGKILL');
  await until(() => /waiting for the directory|error:/.test(apply.output()));
  await Promise.all([cluster.startController(), ...stopped.map((host) => cluster.startHost(host))]);
  await until(() => /Applied|error:/.test(apply.output()));
  expect(apply.output()).toMatch(/waiting for the directory.*\[ok\] Applied/s);
});
