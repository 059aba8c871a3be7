/** Moves buckets under load and faults, in virtual time. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { optimize } from '../../../src/index.ts';
import { activeGroups, groupIn } from '../../../src/service/manage/admin.ts';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import { planChange, submitChange } from '../../../src/service/manage/change.ts';
import { withGroups, withSpread } from '../../../src/service/manage/release.ts';
import { readStatus } from '../../../src/service/manage/status.ts';
import { loadPlan } from '../../../src/tools/api/load.ts';
import { root } from '../../support/files.ts';
import { checkedOf, readImport } from '../../support/protocols.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { compartmentalized } from '../migrate/support.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import {
  compiled,
  counters,
  managed,
  repeat,
  TicketChecker,
  unreplicated,
} from './support/programs.ts';

const batched = { counters: { isBatched: true, hasGroups: false, keys: null } };

/** Runs `change` while clients take tickets, and checks those. */
async function underLoad(deployment: MemoryDeployment, change: () => Promise<void>): Promise<void> {
  const checker = new TicketChecker();
  const client = await deployment.client();
  const load = repeat(4, async () => {
    await checker.take(client, deployment.prng.below(40));
    await deployment.admin.pause(30);
  });
  await change();
  await load.stop();
  for (let k = 0; k < 40; k++) await checker.take(client, k);
  expect(checker.problems()).toEqual([]);
  expect(checker.answered).toBeGreaterThan(100);
}

test('a service grows and shrinks, and an idempotency key follows its bucket', async () => {
  const one = await compiled(counters);
  const deployment = new MemoryDeployment(one);
  await deployment.play(async () => {
    const client = await deployment.client(16);
    const keys = [100, 101, 102, 103, 104];
    const takeOnce = () =>
      Promise.all(keys.map((k) => client.call('take', { k }, { idempotencyKey: `key ${k}` })));
    await takeOnce();
    await underLoad(deployment, async () => {
      await deployment.apply(withGroups(one, 3));
      const { groups, verdict } = await readStatus(deployment.admin, 1000);
      expect([verdict, ...groups.map(({ buckets }) => buckets.length)]).toEqual([
        'healthy',
        0,
        86,
        85,
        85,
      ]);
      expect(await takeOnce()).toEqual(keys.map(() => ({ n: 1 })));
      await deployment.apply(one);
    });
    expect(await takeOnce()).toEqual(keys.map(() => ({ n: 1 })));
    expect(deployment.nodes.filter(({ running }) => running).map(({ group }) => group)).toEqual([
      1, 1, 1, 2,
    ]);
  });
});

test('a role without a log grows by groups, and reports their load', async () => {
  const one = await unreplicated(counters);
  const deployment = new MemoryDeployment(one);
  await deployment.play(() =>
    underLoad(deployment, async () => {
      await deployment.apply(withGroups(one, 2));
      const { groups } = await readStatus(deployment.admin, 2000);
      const loads = groups.filter(({ isDirectory }) => !isDirectory).map((each) => each.measured);
      expect(loads.map(({ commandsPerSecond }) => commandsPerSecond > 20)).toEqual([true, true]);
    }),
  );
});

test('a client returns to its batcher after it has had to use another', async () => {
  const deployment = new MemoryDeployment(await compiled(counters, 'paxos tolerating 1', batched));
  await deployment.play(async () => {
    const client = await deployment.client();
    const home = defined(
      deployment.nodes.find(({ name }) => name === 'batcher:0'),
      'a batcher',
    );
    const takeMany = async (): Promise<void> => {
      for (let k = 0; k < 10; k++) await client.call('take', { k });
    };
    await takeMany();
    // The call is in progress when its batcher goes down.
    const call = client.call('take', { k: 0 });
    deployment.kill(home);
    await call;
    await takeMany();
    home.start();
    await deployment.admin.pause(3000);
    await takeMany();
    expect(home.running?.runner.status().counters.fromClients).toBeGreaterThanOrEqual(10);
  });
});

for (const seed of [1, 2, 3, 4, 5, 6]) {
  test(
    `two controllers that die at random lose nothing (seed ${seed})`,
    soakUnless(seed === 1),
    async () => {
      const one = await compiled(counters);
      const deployment = new MemoryDeployment(one, seed);
      const { admin, prng } = deployment;
      await deployment.play(async (killFirst) => {
        killFirst();
        await underLoad(deployment, async () => {
          const controllers = repeat(2, async () => {
            const kill = deployment.startController();
            await admin.pause(prng.below(1000));
            kill();
            await admin.pause(prng.below(1000));
          });
          await deployment.apply(withGroups(one, 2), { replace: ['g1'] });
          await deployment.apply(one, { replace: ['g3'] });
          await controllers.stop();
        });
      });
    },
  );
}

for (const seed of [1, 2]) {
  test(`the log and f change while nodes restart (seed ${seed})`, soak, async () => {
    const [raft, paxos, vr] = [
      await compiled(counters),
      await compiled(counters, 'paxos tolerating 1', batched),
      await compiled(counters, 'vr tolerating 1'),
    ];
    const deployment = new MemoryDeployment(paxos, seed);
    const { admin, prng } = deployment;
    await deployment.play(() =>
      underLoad(deployment, async () => {
        const faults = repeat(1, async () => {
          await admin.pause(prng.below(1500));
          const node = prng.pick(deployment.nodes.filter(({ running }) => running));
          deployment.kill(node);
          node.start();
        });
        for (const target of [withGroups(paxos, 2), vr, withGroups(raft, 2), paxos])
          await deployment.apply(target);
        await faults.stop();
      }),
    );
  });
}

test.for([
  ['a resize', counters],
  ['an upgrade', `param edition = 2\n${counters}`],
] as const)(
  '%s gives up a new group that is lost after the source has released',
  soak,
  async ([, text]) => {
    const target = withGroups(await compiled(text), 2);
    const one = await compiled(counters);
    const deployment = new MemoryDeployment(one);
    const { admin } = deployment;
    await deployment.play(() =>
      underLoad(deployment, async () => {
        const source = await admin.operatorOf(groupIn((await admin.read()).catalog, 2));
        await submitChange(admin, await planChange(admin, { target, mapping: null, replace: [] }));
        while ((await source.latestMove()).phase !== 'released') await admin.pause(1);
        for (const node of deployment.nodes.filter(({ group }) => group === 3))
          deployment.kill(node);
        expect((await readStatus(admin, 0)).verdict).toBe('degraded');
        await deployment.apply(target, { replace: ['g3'] });
      }),
    );
    expect(deployment.reports).toContainEqual(expect.stringContaining('gave up g3'));
  },
);

test('of two changes at once, equal ones both succeed, and different ones do not mix', async () => {
  const one = await compiled(counters);
  const deployment = new MemoryDeployment(one);
  const together = async (...counts: number[]): Promise<readonly boolean[]> => {
    const planned = counts.map(async (groups) => {
      const { admin } = deployment.newAdmin();
      const change = await planChange(admin, {
        target: withGroups(one, groups),
        mapping: null,
        replace: [],
      });
      return () => submitChange(admin, change);
    });
    const outcomes = await Promise.all((await Promise.all(planned)).map((submit) => submit()));
    await deployment.settled();
    return outcomes;
  };
  await deployment.play(async () => {
    expect(await together(2, 2)).toEqual([true, true]);
    const [shrinks, grows] = await together(1, 3);
    expect(shrinks).toBe(!grows);
    expect(activeGroups((await deployment.admin.read()).catalog)).toHaveLength(grows ? 3 : 1);
  });
});

test('a service changes to a compartmentalized Paxos and back', soak, async () => {
  const { source } = checkedOf(
    { name: 'test.ir', text: `${counters}\nreplicate all tolerating 1` },
    { readImport },
  );
  const optimized = await optimize(source, { ...compartmentalized, serviceRules: [] });
  const plan = optimized.kind === 'ok' ? loadPlan(optimized.value.document, 'plan') : optimized;
  if (plan.kind === 'err') throw new Error('there is no plan');
  const [plain, split] = [await compiled(counters), await managed(plan.value)];
  expect(split.release.processes).toBe(plan.value.document.plan.machines);
  expect(split.release.processes).toBeGreaterThan(8);
  const deployment = new MemoryDeployment(plain);
  await deployment.play(() =>
    underLoad(deployment, async () => {
      await deployment.apply(split);
      await deployment.apply(plain);
    }),
  );
});

test('a service changes to batches, and to a plan with zones', soak, async () => {
  const next = await compiled(counters, 'paxos tolerating 1', batched);
  const deployment = new MemoryDeployment(await compiled(counters));
  await deployment.play(() =>
    underLoad(deployment, async () => {
      await deployment.apply(next);
      // Only the first of these replaces the groups.
      for (const machines of [3, 6])
        await deployment.apply(withSpread(next, { machines, zones: 3 }));
      const { groups } = await readStatus(deployment.admin, 0);
      expect(groups.map(({ name, zones }) => `${name} in ${zones}`)).toEqual([
        'g5 in 3',
        'g6 in 3',
      ]);
    }),
  );
});

const reminders = `role client external
role server sequential {
  relation pending(k: int, c: client, id: int)
  relation tags(k: int, all: set<int>)
  relation rings(k: int, n: int) key (k)
  pending(k, c, id) :+ remind(c, id, k)
  persist pending
  rung(k, c, id) :- after 20000 since pending(k, c, id)
  rings(k, 0) :+ remind(_, _, k), !rings(k, _)
  rings(k, n + 1) :+ rings(k, n), rung(k, _, _)
  rings(k, n) :+ rings(k, n), !rung(k, _, _)
  reminded@c(id) :~ rung(_, c, id)
  tags(k, {t}) :- tag(_, _, k, t)
  persist tags
  tagged@c(id, size(all), n) :~ tag(c, id, k, _), tags(k, all), rings(k, n)
}
channel remind(c: client, id: int, k: int): client -> server once
channel tag(c: client, id: int, k: int, t: int): client -> server once
channel reminded(id: int): server -> client
channel tagged(id: int, tags: int, rings: int): server -> client`;

test.for([
  ['with a log', compiled],
  ['without a log', unreplicated],
] as const)('delays, waiting requests and lattices move %s', soak, async ([, compile]) => {
  const target = await compile(reminders);
  const deployment = new MemoryDeployment(target);
  await deployment.play(async () => {
    const client = await deployment.client();
    const reminded = client.call('remind', { k: 7 });
    await deployment.admin.pause(500);
    let t = 0;
    const tagging = repeat(1, () => client.call('tag', { k: 7, t: t++ }));
    await deployment.apply(target, { replace: ['g2'] });
    await tagging.stop();
    await reminded;
    await deployment.apply(target, { replace: ['g3'] });
    await deployment.admin.pause(25_000);
    expect(await client.call('tag', { k: 7, t })).toEqual({ tags: t + 1, rings: 1 });
  });
});

const pipeline = `role client external
role front sequential {
  relation asked(c: client, id: int)
  timer again every 200
  asked(c, id) :- ask(c, id)
  persist asked(c, id) until known(c, id, _)
  note@b(c, id) :~ again(), asked(c, id), back(b)
  told@c(id, n) :~ known(c, id, n), asked(c, id)
}
role back sequential {
  relation seen(c: client, id: int)
  seen(c, id) :- note(c, id)
  persist seen
  all(count<c, id>) :- seen(c, id)
  known@r(c, id, n) :~ note(c, id), all(n), front(r)
}
channel ask(c: client, id: int): client -> front once
channel note(c: client, id: int): front -> back
channel known(c: client, id: int, n: int): back -> front
channel told(id: int, n: int): front -> client`;

test('a program with two replicated roles moves as a whole', soak, async () => {
  const target = await compiled(pipeline);
  const deployment = new MemoryDeployment(target);
  await deployment.play(async () => {
    const client = await deployment.client();
    let asked = 0;
    const ask = async () => expect(await client.call('ask', {})).toEqual({ n: ++asked });
    await ask();
    const load = repeat(1, ask);
    await deployment.apply(target, { replace: ['g2'] });
    await load.stop();
    await ask();
  });
});

test('two roles get a log and lose it again', soak, async () => {
  const bare = await unreplicated(pipeline);
  const replicated = await compiled(pipeline);
  const deployment = new MemoryDeployment(bare);
  await deployment.play(async () => {
    const client = await deployment.client();
    for (const [index, target] of [replicated, bare].entries()) {
      expect(await client.call('ask', {})).toEqual({ n: index + 1 });
      await deployment.apply(target);
    }
    expect(await client.call('ask', {})).toEqual({ n: 3 });
  });
});

test('a backup restores although its roles had other buckets', soak, async () => {
  const deployment = new MemoryDeployment(await compiled(pipeline));
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('ask', {});
    const { release, rows, ...others } = await takeBackup(admin);
    const roles = release.roles.toReversed().map((role, lo) => ({ ...role, lo, hi: lo + 1 }));
    const backup = { ...others, release: { ...release, roles }, rows: rows.toReversed() };
    await client.call('ask', {});
    await restore(admin, await planRestoration(admin, backup, null));
    expect(await client.call('ask', {})).toEqual({ n: 2 });
  });
});

test('the status leaves out the groups that stop while it looks', async () => {
  const one = await compiled(counters);
  const deployment = new MemoryDeployment(one);
  await deployment.play(async () => {
    const slow = readStatus(deployment.admin, 60_000);
    await deployment.apply(one, { replace: ['g2'] });
    expect((await slow).groups.map(({ name }) => name)).toEqual(['g1']);
  });
});

const voters = `role client external
role chair sequential {
  relation asked(c: client, id: int)
  timer again every 100
  asked(c, id) :- ask(c, id)
  persist asked(c, id) until agreed(c, id, _)
  note@v(c, id) :~ again(), asked(c, id), voter(v)
  heard(v, c, id, n) :- known(v, c, id, n)
  persist heard
  votes(c, id, n, count<v>) :- heard(v, c, id, n)
  agreed(c, id, n) :- votes(c, id, n, 2), asked(c, id)
  told@c(id, n) :~ agreed(c, id, n)
}
role voter[2] {
  durable relation seen(c: client, id: int)
  seen(c, id) :- note(c, id)
  persist seen
  all(count<c, id>) :- stable seen(c, id)
  known@r(me, c, id, n) :~ note(c, id), stable seen(c, id), all(n), chair(r)
  peeked@c(id, ordinal(me), n) :~ peek(c, id), all(n)
}
channel ask(c: client, id: int): client -> chair once
channel note(c: client, id: int): chair -> voter
channel known(v: voter, c: client, id: int, n: int): voter -> chair
channel told(id: int, n: int): chair -> client
channel peek(c: client, id: int): client -> voter
channel peeked(id: int, member: int, n: int): voter -> client`;

for (const seed of [1, 2, 3]) {
  test(
    `members without a log move along while they restart (seed ${seed})`,
    soakUnless(seed === 1),
    async () => {
      const target = await compiled(voters);
      const deployment = new MemoryDeployment(target, seed);
      const { admin, prng } = deployment;
      await deployment.play(async () => {
        const client = await deployment.client();
        let asked = 0;
        const ask = async () => expect(await client.call('ask', {})).toEqual({ n: ++asked });
        await ask();
        const backup = await takeBackup(admin);
        const load = repeat(1, ask);
        const faults = repeat(1, async () => {
          await admin.pause(prng.below(300));
          if ((await admin.read()).move === null) return;
          const node = prng.pick(
            deployment.nodes.filter(({ running, name }) => running && name.startsWith('voter')),
          );
          deployment.kill(node);
          node.start();
        });
        for (const old of ['g2', 'g3']) await deployment.apply(target, { replace: [old] });
        await Promise.all([faults.stop(), load.stop()]);
        await ask();
        expect(await client.call('peek', {}, { member: 1 })).toEqual({ member: 1, n: asked });
        await restore(admin, await planRestoration(admin, backup, null));
        expect(await client.call('ask', {})).toEqual({ n: 2 });
      });
    },
  );
}

test(
  'two-phase commit changes the log of its coordinator between transactions and within them',
  soak,
  async () => {
    const text = readFileSync(join(root, 'protocols/2pc-replicated.ir'), 'utf8');
    const [raft, paxos] = [await compiled(text), await compiled(text, 'paxos tolerating 1')];
    const deployment = new MemoryDeployment(raft);
    await deployment.play(async () => {
      const client = await deployment.client();
      const outcomes: unknown[] = [];
      const load = repeat(4, async () =>
        outcomes.push(await client.call('req', { x: '', amount: 1 })),
      );
      await deployment.apply(paxos);
      await load.stop();
      expect(outcomes.at(-1)).toEqual({ ok: true });
      const [, ...participants] = (await takeBackup(deployment.admin)).rows.map((rows) =>
        rows.toSorted(),
      );
      expect(participants[0]?.map(([table]) => table)).toEqual(Array(4).fill('applied'));
      expect(participants).toEqual(Array(3).fill(participants[0]));
    });
  },
);

test('the controller rests after a large move', soak, async () => {
  const target = await compiled(counters);
  const deployment = new MemoryDeployment(target);
  const { admin, reports } = deployment;
  // All these keys are in the first bucket.
  const rows = Array.from({ length: 6000 }, (_, index) => ['total', [4093 * index, 1]] as const);
  await deployment.play(async () => {
    await restore(
      admin,
      await planRestoration(admin, { ...(await takeBackup(admin)), rows: [rows] }, null),
    );
    const applied = deployment.apply(target, { replace: ['g3'] });
    const firstMove = () => /moved bucket 0 .*: 6,0\d\d rows in (\d+) ms/.exec(reports.join('\n'));
    while (firstMove() === null) await admin.pause(1);
    const endedAt = admin.now();
    while (((await admin.read()).move?.lo ?? 0) === 0) await admin.pause(1);
    expect(admin.now() - endedAt).toBeGreaterThan(2 * Number(firstMove()?.[1]));
    await applied;
  });
});
