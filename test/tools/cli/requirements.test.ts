/** The optimizer meets requirements, says what to relax, and its plans survive what it says. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, test } from 'vitest';
import { groupBy } from '../../../src/base/collections.ts';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { survivalOf } from '../../../src/language/plan/survival.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { leastRelaxations } from '../../../src/optimizer/extract/requirements.ts';
import { served, unsupervised } from '../../service/client/deployment.ts';
import { root } from '../../support/files.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from './support.ts';

const likes = `export default class Likes {
  private total = 0;
  private fans = new Set<string>();
  like(key: string, by = 1): void {
    if (by < 0) throw new Error('negative');
    this.total += by;
    this.fans.add(key);
  }
  count(): { total: number; fans: number } { return { total: this.total, fans: this.fans.size }; }
}`;

beforeEach(() => {
  freshFolder();
  writeFileSync('likes.ts', likes);
});

async function planned(line: string): Promise<PlanDocument & { readonly status: number | null }> {
  const { status, out } = await runProcess([
    ...line.split(' '),
    '--json',
    '--no-save',
    '--out=plan.json',
  ]);
  return { status, ...JSON.parse(out) };
}

test('each suggested relaxation has a plan, and a smaller one has none', soak, async () => {
  const asked = { target: 600_000, latency: 0.4 };
  const withValues = (values: object) =>
    planned(
      `voting.ir ${Object.entries({ ...asked, ...values })
        .map(([flag, value]) => `--${flag}=${value}`)
        .join(' ')}`,
    );
  const { status, requirements } = await withValues({});
  expect(status).toBe(1);
  const { latency, target } = Object.assign({}, ...(requirements?.relax ?? []));
  expect(await withValues({ latency })).toMatchObject({
    status: 0,
    requirements: { binds: ['target'] },
  });
  expect((await withValues({ target })).plan.predicted.throughput).toBeGreaterThanOrEqual(target);
  expect((await withValues({ latency: latency - 0.02 })).status).toBe(1);
  expect((await withValues({ target: target * 1.03 })).status).toBe(1);
});

test('a limit on latency rules out the relay of the fastest plan', async () => {
  const fastest = await planned('voting.ir');
  const limit = 0.98 * (fastest.plan.predicted.latencyMs ?? 0);
  const { plan, original, requirements } = await planned(
    `voting.ir --cost throughput --latency ${limit.toFixed(3)}`,
  );
  expect(requirements?.binds).toEqual(['latency']);
  expect(plan.predicted.latencyMs).toBeLessThan(limit + 0.001);
  expect(plan.predicted.throughput).toBeGreaterThan(original.predicted.throughput);
});

test.each([
  ['paxos', {}, 3, { machines: 1, zones: 1 }],
  ['raft', {}, 2, { machines: 1, zones: 0 }],
  ['paxos', { f: 2 }, 4, { machines: 2, zones: 1 }],
  ['raft', { f: 2 }, 5, { machines: 2, zones: 2 }],
  ['paxos', { phase2: 1 }, 3, { machines: 0, zones: 0, limitedBy: ['store'] }],
  ['voting', {}, 1, { machines: 0, limitedBy: ['leader', 'participant'] }],
])('%s with %j in %i zones survives %j', (name, set, zones, expected) => {
  const loaded = loadProgram(shippedSource(name), { set });
  expect(loaded.kind === 'ok' && survivalOf(loaded.value, zones)).toEqual({
    limitedBy: [],
    ...expected,
  });
});

test.each([
  ['raft.ir --zones 2', 1, 'use `--zones 3`'],
  ['voting.ir --tolerate 1 --zones 3', 1, '`participant` has no member to spare'],
  ['tickets.ir --zones 3', 1, '`--tolerate 1`'],
  ['kvs-replicated.ir --consistency linearizable', 1, '`--consistency convergent`'],
  ['paxos.ir --zones 3 --cores 8 --machines 2', 2, '`--machines 3`'],
  ['check kvs-lww.ir --consistency linearizable', 0, 'a retry of `put`'],
  ['voting.ir --latency soon', 2, 'milliseconds'],
  ['voting.ir --zone-delay 2', 2, '`--zones`'],
  ['voting.ir --consistency eventual', 2, 'convergent'],
  [
    'check tickets.ir --consistency convergent --tolerate 1',
    0,
    'with a log: `next` can lose facts',
  ],
  ['check kvs-lww.ir --consistency convergent', 0, '`value` may miss recent writes'],
])('%s exits with %i', async (line, status, text) => {
  expect(await run(...line.split(' '))).toMatchObject({
    status,
    err: expect.stringContaining(text),
  });
});

test('a class that `lift` cannot read gets a log, and its conflict is named', async () => {
  const { out, err } = await run(
    'check',
    join(root, 'test/cases/services/seats.ts'),
    '--consistency=convergent',
  );
  expect(err).toContain('Two calls of book do not commute');
  expect(out).toMatch(/replicated\s+by\s+paxos/);
});

test.each(['linearizable', 'convergent'])(
  'a %s class has the same requests',
  soak,
  async (level) => {
    const { post, output } = await served('likes.ts', '--consistency', level);
    expect(output()).toMatch(new RegExp(`^${level}`));
    const like = (input: object) => post('like?member=0', { key: 'a', key2: 'ann', ...input });
    expect(await like({})).toEqual({ status: 200, result: null });
    await like({ by: 4 });
    await like({ key: 'b', key2: 'bob' });
    expect((await like({ by: -1, key2: 'eve' })).status).toBe(422);
    expect((await like({ by: '1' })).status).toBe(400);
    expect((await post('count?member=0', { key: 'a' })).result).toEqual({ total: 5, fans: 1 });
    // Concurrent calls borrow different client ids.
    const repeat = () =>
      post('like?member=0', { key: 'c', key2: 'ann' }, { 'idempotency-key': '7' });
    const replies = await Promise.all(Array.from({ length: 8 }, repeat));
    expect(replies.filter(({ status }) => status !== 200)).toEqual([]);
    expect((await post('count?member=0', { key: 'c' })).result).toEqual({ total: 1, fans: 1 });
  },
);

test('a class gets a log if its lifted form misses the target', soak, async () => {
  expect(await planned('likes.ts --consistency convergent --target 600k')).toMatchObject({
    status: 0,
    consistency: expect.stringMatching(/^linearizable.*misses a requirement/),
  });
});

test.each(['sim', 'verify --seeds 1 --commands 1', 'run --for 1'])(
  '%s takes the plan that meets its requirements',
  soak,
  async (command) => {
    const withFlags = (flags: string) => runProcess(`${command} voting.ir ${flags}`.split(' '));
    const met = await withFlags('--target 400k');
    expect(met).toMatchObject({
      status: 0,
      err: expect.stringMatching(/a plan on [5-9] machines/),
    });
    const missed = await withFlags('--latency 0.1');
    expect(missed).toMatchObject({ status: 1, err: expect.stringContaining('relax to --latency') });
    const err = expect.stringContaining('at least `--machines 3`');
    expect(await withFlags('--machines 1')).toMatchObject({ status: 2, err });
  },
);

test.each([
  ['zone', '--tolerate 1 --zones 3 --target 50k'],
  ['machine', '--tolerate 1 --log raft --cores 1 --latency 50'],
  ['zone', '--consistency convergent --zones 2 --latency 50'],
] as const)('any one %s may be killed, but not two, with %s', soak, async (unit, flags) => {
  const {
    plan: { placement = [] },
    survives,
  } = await planned(`likes.ts ${flags}`);
  expect(survives?.[`${unit}s`]).toBe(1);
  const units = Array.from(groupBy(placement, (each) => each[unit]).values(), (machines) =>
    machines.flatMap(({ nodes }) => nodes),
  );
  const { post, kill, restart } = await unsupervised(['plan.json'], units.flat());
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const [before, nodes] of units.entries()) {
    await kill(nodes);
    for (const key of keys) {
      expect((await post('like', { key, key2: 'ann' })).status).toBe(200);
      expect((await post('count', { key })).result).toEqual({ total: before + 1, fans: 1 });
    }
    await restart(nodes);
    // A convergent replica must have heard the gossip before its peer is killed.
    const isBehind = async () =>
      Object((await post(`count?member=${before}`, { key: 'f' })).result).total !== before + 1;
    while (flags.includes('convergent') && (await isBehind())) await sleep(100);
  }
  await kill(units.slice(0, 2).flat());
  expect((await post('count', { key: 'a' }, { prefer: 'wait=3' })).status).toBeGreaterThan(500);
});

test('of the relaxations of two designs, the least of each kind remains', () => {
  const least = [{ target: 9 }, { latency: 2 }, { machines: 3 }, { target: 8, latency: 50 }];
  const more = [{ target: 5 }, { latency: 4 }, { machines: 6 }, { target: 7, latency: 1 }];
  expect(new Set(leastRelaxations([...more, ...least]))).toEqual(new Set(least));
});

test('a class without replicas is partitioned for a target, and keeps its data', soak, async () => {
  const { status, plan, survives } = await planned('likes.ts --target 100k --cores 1');
  expect([status, survives?.machines]).toEqual([0, 0]);
  expect(plan.groups?.[0]?.count).toBeGreaterThan(1);
  expect(await runProcess(['verify', 'plan.json'])).toMatchObject({ status: 0 });
  const all = (plan.placement ?? []).flatMap(({ nodes }) => nodes);
  const { post, kill, restart } = await unsupervised(['plan.json'], all);
  for (const total of [1, 2]) {
    for (const key of 'abcdefgh') {
      await post('like', { key, key2: 'ann' });
      expect((await post('count', { key })).result).toEqual({ total, fans: 1 });
    }
    await kill(all);
    await restart(all);
  }
});

test(
  '`--tolerate 0` adds no log to a program that meets its target without one',
  soak,
  async () => {
    const { status, plan } = await planned('likes.ts --tolerate 0 --target 1k');
    expect([status, plan.machines, plan.groups ?? []]).toEqual([0, 1, []]);
  },
);
