/** A move keeps what the flags of a channel promise, also for roles without a log. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import type { MovableRole } from '../../../src/language/ir/buckets.ts';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import { type Target, withGroups } from '../../../src/service/manage/release.ts';
import { root } from '../../support/files.ts';
import { type Change, mutated } from '../../support/log-mutants.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { counters, repeat, TicketChecker, unreplicated } from './support/programs.ts';

const exactlyOnce = readFileSync(join(root, 'test/cases/moves/exactly-once.ir'), 'utf8');
const endless = exactlyOnce.replace('left - 1) :~ asked', 'left) :~ asked');

/** Replaces the group twice under load, while controllers die. Rejects if a promise is broken. */
async function audit(target: Target, seed: number): Promise<void> {
  const deployment = new MemoryDeployment(target, seed);
  const { admin } = deployment;
  await deployment.play(async (killFirst) => {
    const client = await deployment.client();
    const tickets: unknown[] = [];
    const take = async () => tickets.push(await client.call('take', {}, { timeoutMs: 30_000 }));
    let noted = 0;
    const loads = [repeat(4, take), repeat(1, () => client.call('note', { n: ++noted }))];
    const faults = deployment.killControllersInMoves(killFirst, 200);
    await deployment.replaceGroups(target);
    await deployment.replaceGroups(target);
    await Promise.all([...loads, faults].map((each) => each.stop()));

    const copies = tickets.length;
    expect(copies).toBeGreaterThan(20);
    expect(tickets).toEqual(expect.arrayContaining(tickets.map((_, n) => ({ n: n + 1 }))));
    await admin.pause(100);
    expect(await client.call('readNotes', {})).toEqual({ latest: noted, misplaced: 0 });
    for (const member of [0, 1]) {
      expect(await client.call('audit', {}, { member })).toEqual({
        hellos: 1,
        copies,
        misplaced: 0,
      });
    }
  });
}

for (const seed of [1, 2, 3, 4, 5, 6]) {
  test(
    `no message is lost, repeated or overtaken (seed ${seed})`,
    soakUnless(seed === 1),
    async () => {
      await audit(await unreplicated(exactlyOnce), seed);
    },
  );
}

test('a move that does not wait for the messages in flight loses some', soak, async () => {
  const target = await unreplicated(exactlyOnce);
  const hasty = ({ channels: { drain: _, ...channels }, ...role }: MovableRole) => ({
    ...role,
    channels,
    tables: role.tables.map((each) =>
      each.kind === 'outbox' ? { ...each, kind: 'generated' as const } : each,
    ),
  });
  const { roles, gates = [] } = target.release;
  const release = { ...target.release, roles: roles.map(hasty), gates: gates.map(hasty) };
  await expect(audit({ ...target, release }, 1)).rejects.toThrow('take got no reply');
});

test.for<[string, Change]>([
  ['a role that repeats the messages of its facts', [', !muted_copy(to, n)', '']],
  ['a role that stays open', ['gate_turn2(m), m % 3 != 2', 'gate_turn2(m), m < 0']],
])('%s is found', soak, async ([, change]) => {
  const target = await unreplicated(exactlyOnce);
  const { text } = mutated({ name: 'release', text: target.release.text }, [change]);
  await expect(audit({ ...target, release: { ...target.release, text } }, 1)).rejects.toThrow(
    /^expected|do not come to an end/,
  );
});

test('a restored service goes on with the promises of its channels', soak, async () => {
  const deployment = new MemoryDeployment(await unreplicated(exactlyOnce));
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('take', {});
    await admin.pause(100);
    const backup = await takeBackup(admin);
    await client.call('take', {});
    await restore(admin, await planRestoration(admin, backup, null));
    expect(await client.call('take', {})).toEqual({ n: 2 });
    await admin.pause(100);
    expect(await client.call('audit', {})).toMatchObject({ hellos: 1, copies: 2 });
  });
});

test('the other members serve again if one stops for good during a move', soak, async () => {
  const target = await unreplicated(endless);
  const deployment = new MemoryDeployment(target);
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('take', {}, { timeoutMs: 100 }).catch(() => null);
    await deployment.submit(target, { replace: ['g2'] });
    const isOpen = () => client.call('readNotes', {}, { timeoutMs: 100 }).catch(() => null);
    while (await isOpen()) await admin.pause(10);
    deployment.kill(
      defined(
        deployment.nodes.find(({ name }) => name === 'backup:1'),
        'a node',
      ),
    );
    expect(await client.call('readNotes', {})).toEqual({ latest: 0, misplaced: 0 });
  });
});

test('a role with reliable requests grows by groups, and executes each once', async () => {
  // The redirect of a `touch` must not count for the next request of its client.
  const one = await unreplicated(
    counters
      .replace(
        'counters once',
        'counters reliable\nchannel touch(c: client, k: int): client -> counters',
      )
      .replace('  ticket@c', '  touched@c(k) :~ touch(c, k)\n  ticket@c')
      .concat('\nchannel touched(k: int): counters -> client'),
  );
  const deployment = new MemoryDeployment(one);
  await deployment.play(async () => {
    const clients = await Promise.all(
      Array.from({ length: 8 }, (_, n) => deployment.client(16 * n)),
    );
    const checker = new TicketChecker();
    const loads = clients.map((client) =>
      repeat(1, async () => {
        await client.call('touch', { k: deployment.prng.below(40) });
        await checker.take(client, deployment.prng.below(40));
        await deployment.admin.pause(deployment.prng.below(80));
      }),
    );
    await deployment.apply(withGroups(one, 3));
    await Promise.all(loads.map((load) => load.stop()));
    expect(checker.problems()).toEqual([]);
    expect(checker.answered).toBeGreaterThan(100);
  });
});

test('a request that names its sender within a record is redirected', async () => {
  const target = await unreplicated(`role client external
type Note = { about: int, from: client }
role sum sequential {
  relation total(n: int) key ()
  init total(0)
  total(t + 1) :+ note(_), total(t)
  total(t) :+ total(t), !note(_)
  is@c(id, t) :~ read(c, id), total(t)
}
channel note(it: Note): client -> sum reliable
channel read(c: client, id: int): client -> sum
channel is(id: int, n: int): sum -> client`);
  const deployment = new MemoryDeployment(target);
  await deployment.play(async () => {
    const client = await deployment.client();
    let n = 0;
    const load = repeat(4, () => client.call('note', { it: { about: ++n } }));
    await deployment.replaceGroups(target);
    await load.stop();
    expect(await client.call('read', {})).toEqual({ n });
  });
});

const anonymous = `role client external
role sums[2] sequential {
  relation total(n: int, misplaced: int) key ()
  init total(0, 0)
  total(n, if n == t + 1 then k else k + 1) :+ note(n), total(t, k)
  total(t, k) :+ total(t, k), !note(_)
  is@c(id, t, k) :~ read(c, id), total(t, k)
}
channel note(n: int): client -> sums reliable ordered
channel read(c: client, id: int): client -> sums
channel is(id: int, n: int, misplaced: int): sums -> client`;

test('a reliable request without a sender takes effect once, and in its order', async () => {
  const target = await unreplicated(anonymous);
  const deployment = new MemoryDeployment(target);
  await deployment.play(async (kill) => {
    const client = await deployment.client();
    expect(client.service.requests.map(({ name }) => name)).toEqual(['note', 'read']);
    let n = 0;
    const load = repeat(1, () => client.call('note', { n: ++n }));
    const faults = deployment.killControllersInMoves(kill, 200);
    await deployment.replaceGroups(target);
    await Promise.all([load.stop(), faults.stop()]);
    expect(await client.call('read', {}, { member: 0 })).toEqual({ n, misplaced: 0 });
  });
});

test('a role with reliable requests without a sender grows by groups', soak, async () => {
  const one = await unreplicated(
    counters
      .replace('  ticket@c', '  total(k, 100) :+ seed(k)\n  ticket@c')
      .concat('\nchannel seed(k: int): client -> counters reliable'),
  );
  const deployment = new MemoryDeployment(one);
  await deployment.play(async () => {
    const client = await deployment.client();
    let seeded = 0;
    const load = repeat(1, async () => {
      await client.call('seed', { k: seeded++ });
      await deployment.admin.pause(10);
    });
    await deployment.apply(withGroups(one, 3));
    await load.stop();
    for (let k = 0; k < seeded; k++) expect(await client.call('take', { k })).toEqual({ n: 101 });
  });
});

test('a broken connection does not repeat a request that forbids it', async () => {
  const deployment = new MemoryDeployment(
    await unreplicated(counters.replace('counters once', 'counters lossy')),
  );
  const { network, admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    const breaks = repeat(1, () => admin.pause(3).then(() => network.breakConnection()));
    const calls = 200;
    for (let k = 0; k < calls; k++)
      await client.call('take', { k }, { timeoutMs: 500 }).catch(() => null);
    await breaks.stop();
    const totals = (await takeBackup(admin)).rows.flat().map(([, [, n]]) => n);
    expect(new Set(totals)).toEqual(new Set([1]));
  });
});

const workers = `role client external
role gateway {
  asked@b(c, id) :~ ask(c, id), boss(b)
}
role boss sequential {
  relation known(w: worker)
  known(w) :+ register(w)
  persist known
  job@w(c, id) :~ asked(c, id), known(w)
}
role worker {
  relation starting()
  init starting()
  register@b(me) :~ starting(), boss(b)
  done@c(id) :~ job(c, id)
}
channel ask(c: client, id: int): client -> gateway
channel asked(c: client, id: int): gateway -> boss
channel register(w: worker): worker -> boss
channel job(c: client, id: int): boss -> worker
channel done(id: int): worker -> client`;

test('the first message of a role arrives, and a version may change the flags of a channel', async () => {
  const loose = await unreplicated(workers);
  const strict = await unreplicated(workers.replace('gateway -> boss', 'gateway -> boss reliable'));
  const deployment = new MemoryDeployment(loose);
  await deployment.play(async () => {
    const client = await deployment.client();
    for (const target of [strict, loose]) {
      expect(await client.call('ask', {})).toEqual({});
      await deployment.apply(target);
    }
    expect(await client.call('ask', {})).toEqual({});
  });
});

const echo = `role client external
role echo sequential {
  pong@c(id, x + 1) :~ ping(c, id, x)
}
channel ping(c: client, id: int, x: int): client -> echo
channel pong(id: int, x: int): echo -> client`;

test('a sequential role without state changes to another version', async () => {
  const deployment = new MemoryDeployment(await unreplicated(echo));
  const next = await unreplicated(echo.replace('x + 1', 'x + 2'));
  await deployment.play(async () => {
    const client = await deployment.client();
    expect(await client.call('ping', { x: 1 })).toEqual({ x: 2 });
    await deployment.apply(next);
    expect(await client.call('ping', { x: 1 })).toEqual({ x: 3 });
  });
});
