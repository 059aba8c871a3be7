/** When a plan keeps the buckets of its program, so that `apply` can change it (ADR 64). */

import { expect, test } from 'vitest';
import { type OptimizeOptions, optimize } from '../../src/index.ts';
import { counters } from '../service/manage/support/programs.ts';
import { soak } from '../support/tiers.ts';

async function planOf(text: string, options: OptimizeOptions = {}) {
  const optimized = await optimize({ name: 'test.ir', text }, options);
  if (optimized.kind === 'err') throw new Error(optimized.error[0]?.message);
  return optimized.value.document;
}

const behindFront = `role client external
role front {
  note@s(c, id, k) :~ ask(c, id, k), store(s)
}
role store sequential {
  durable relation seen(k: int)
  seen(k) :+ note(_, _, k)
  persist seen
  done@c(id) :~ note(c, id, _)
}
channel ask(c: client, id: int, k: int): client -> front
channel note(c: client, id: int, k: int): front -> store
channel done(id: int): store -> client
workload {
  issue ask(me, id, key) to front until done(id)
  keys 1000
  clients 64
  retry 300
}`;

test('a durable role without a log gets groups, and its index stays on the fast path', async () => {
  const { plan, original, directory } = await planOf(counters);
  expect(plan.groups).toMatchObject([{ count: 3, log: 'no log', partitionKey: ['k'] }]);
  expect(plan.predicted.throughput).toBeGreaterThan(2 * original.predicted.throughput);
  expect(directory).toContain('role directory');
});

test('a durable role without keys keeps its replies on the fast path', soak, async () => {
  const { plan, original } = await planOf(
    counters.replace('  counted(k, 1)', '  init total(0, 5)\n$&'),
  );
  expect(plan.groups).toBeUndefined();
  expect(plan.predicted.throughput).toBeGreaterThan(0.8 * original.predicted.throughput);
});

test('a volatile role gets no groups, because they would not crash together', soak, async () => {
  const { plan, design, declined } = await planOf(counters.replace('durable ', ''), {
    movable: true,
  });
  expect(plan.groups).toBeUndefined();
  expect(design).toMatchObject({ counters: { keys: null } });
  expect(declined.map(({ reason }) => reason)).toContainEqual(
    expect.stringContaining('`total` is not durable'),
  );
});

test.for([
  ['without a log', behindFront, '--movable'],
  ['with a log', `${behindFront}\nreplicate all by raft tolerating 1`, '--fixed'],
] as const)('one of two roles %s is divided only in a fixed plan', soak, async ([, text, flag]) => {
  const isDivided = ({ plan }: Awaited<ReturnType<typeof planOf>>): boolean =>
    plan.roles.some(
      ({ origin, instances, groups = 1 }) => origin === 'store' && instances * groups > 1,
    );
  const managed = await planOf(text, { machinesMax: 20, movable: flag === '--movable' });
  expect([isDivided(managed), typeof managed.directory]).toEqual([false, 'string']);
  expect(JSON.stringify([managed.blocked, managed.declined])).toContain(flag);
  const fixed = await planOf(text, { machinesMax: 20, fixed: true });
  expect([isDivided(fixed), fixed.directory]).toEqual([true, undefined]);
});

test('by default, a program without a log gives up its buckets for partitions', soak, async () => {
  const { plan, directory } = await planOf(behindFront);
  expect(plan.roles.find(({ origin }) => origin === 'store')?.instances).toBeGreaterThan(1);
  expect(directory).toBeUndefined();
});
