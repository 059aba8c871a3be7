/** Upgrades running programs and classes, in virtual time. */

import { expect, test } from 'vitest';
import { widens } from '../../../src/frontends/class/guest/field-type.ts';
import { addFields } from '../../../src/frontends/class/guest/versions.ts';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import { planChange, submitChange } from '../../../src/service/manage/change.ts';
import { withGroups } from '../../../src/service/manage/release.ts';
import { factConversion } from '../../../src/service/manage/schema-change.ts';
import { classOf } from '../../../src/service/manage/upgrade.ts';
import type { UpgradeRequest } from '../../../src/service/manage/upgrade-trial.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, compiledClass, counters, repeat, TicketChecker } from './support/programs.ts';

const renamed = counters.replaceAll('total', 'tally');
const rename = "export const total = (row) => ({ $relation: 'tally', ...row });";

test('a changed relation needs a mapping, which is tried before anything moves', async () => {
  const [old, next] = [await compiled(counters), await compiled(renamed)];
  const deployment = new MemoryDeployment(old);
  await deployment.play(async () => {
    const [client, checker] = [await deployment.client(), new TicketChecker()];
    for (const k of [1, 2, 2]) await checker.take(client, k);
    const { revision } = await deployment.admin.read();
    const refusals = [
      [null, 'total is removed'],
      ['export const totl = () => [];', 'exports totl'],
      ['export const total = () => {};', 'returns undefined'],
      [rename.replace('...row', '...row, n: "1"'), 'tally.n'],
      [rename.replace('...row', '...row, k: 0'), 'cannot hold both'],
    ] as const;
    for (const [mapping, text] of refusals)
      await expect(deployment.apply(next, { mapping })).rejects.toThrow(text);
    const other = {
      ...next.release,
      roles: next.release.roles.map((role) => ({ ...role, name: 'other' })),
    };
    await expect(deployment.apply({ ...next, release: other })).rejects.toThrow(
      /another program.* in other, and was in counters$/,
    );
    expect((await deployment.admin.read()).revision).toBe(revision);

    // A write after the check makes the mapping fail. The buckets stay in service.
    const fragile = rename.replace('=> (', '=> row.k === 3 ? null : (');
    const change = await planChange(deployment.admin, {
      target: next,
      mapping: fragile,
      replace: [],
    });
    await checker.take(client, 3);
    await submitChange(deployment.admin, change);
    const load = repeat(2, () => checker.take(client, deployment.prng.below(10)));
    await expect(deployment.settled()).rejects.toThrow('total(3, ..) cannot be converted');
    await checker.take(client, 3);
    await deployment.apply(next, { mapping: rename });
    await load.stop();
    expect(checker.problems()).toEqual([]);
  });
});

test('the old plan takes back the buckets of an upgrade that has stopped', soak, async () => {
  const [old, next] = [await compiled(counters), await compiled(renamed)];
  const deployment = new MemoryDeployment(withGroups(old, 2));
  const { admin } = deployment;
  await deployment.play(async () => {
    const [client, checker] = [await deployment.client(), new TicketChecker()];
    const takeAll = async () => {
      for (let k = 0; k < 20; k++) await checker.take(client, k);
    };
    await takeAll();
    const mapping = rename.replace('=> (', '=> row.k === 21 ? null : (');
    const change = await planChange(admin, { target: next, mapping, replace: [] });
    await checker.take(client, 21);
    await submitChange(admin, change);
    await expect(deployment.settled()).rejects.toThrow('total(21, ..) cannot be converted');
    expect((await admin.read()).owners).toContain(4);
    await takeAll();
    const back = "export const tally = (row) => ({ $relation: 'total', ...row });";
    await deployment.apply(old, { mapping: back });
    await takeAll();
    expect(checker.problems()).toEqual([]);
    expect((await admin.read()).catalog.groups).toMatchObject([{ id: 1 }, { id: 2 }]);
  });
});

// A clause that can fault makes the compiler store `seen` under another name.
const role = (name: string) => `role ${name} sequential {
  relation seen(k: int)
  seen(k) :- ${name}Put(_, _, k)
  persist seen
  share(100 / k) :- seen(k)
  all(count<n>) :- share(n)
  ${name}Has@c(id, n) :~ ${name}Put(c, id, _), all(n)
}
channel ${name}Put(c: client, id: int, k: int): client -> ${name} once
channel ${name}Has(id: int, n: int): ${name} -> client`;
const textOf = (...names: string[]) => ['role client external', ...names.map(role)].join('\n');

test('roles whose relations share a name keep their facts when they change places', async () => {
  const [old, next] = [await compiled(textOf('a', 'b')), await compiled(textOf('b', 'a'))];
  const deployment = new MemoryDeployment(old);
  await deployment.play(async () => {
    const client = await deployment.client();
    const put = (k: number) => Promise.all(['aPut', 'bPut'].map((to) => client.call(to, { k })));
    await put(1);
    expect(await deployment.apply(next)).toEqual([]);
    expect(await put(2)).toEqual([{ n: 2 }, { n: 2 }]);
  });
});

test.for([
  ['change places', textOf('a', 'b'), textOf('b', 'a')],
  ['get a neighbour', textOf('a', 'b').replace('-> b once', '-> b'), textOf('a', 'b')],
] as const)('connected clients keep sessions that %s', soak, async ([, before, after]) => {
  const [old, next] = [await compiled(before), await compiled(after)];
  const deployment = new MemoryDeployment(old);
  await deployment.play(async () => {
    const clients = [await deployment.client(), await deployment.client(16, false)];
    let k = 0;
    const put = async () => {
      for (const client of clients) expect(await client.call('aPut', { k: ++k })).toEqual({ n: k });
    };
    await put();
    await deployment.apply(next);
    // The ids from before the upgrade become stale.
    await deployment.admin.pause(6000);
    await put();
  });
});

test('a relation that an earlier compiler took for a generated table keeps its facts', async () => {
  const target = await compiled(textOf('a', 'b'));
  const roles = target.release.roles.map((each) => ({
    ...each,
    tables: each.tables.map((table) =>
      each.name === 'b' && table.name === 'seen'
        ? { ...table, name: 'seen2', kind: 'generated' as const }
        : table,
    ),
  }));
  const deployment = new MemoryDeployment({ ...target, release: { ...target.release, roles } });
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('bPut', { k: 1 });
    expect(await deployment.apply(target, { replace: ['g2'] })).toEqual([]);
    expect(await client.call('bPut', { k: 2 })).toEqual({ n: 2 });
  });
});

test(
  'a version with a global relation gathers all buckets, and going back spreads them',
  soak,
  async () => {
    const global = `${counters.replace(
      '  ticket@',
      `  relation calls(n: int) key ()
  init calls(100)
  calls(n + 1) :+ take(_, _, _), calls(n)
  calls(n) :+ calls(n), !take(_, _, _)
  amount@c(id, n) :~ howMany(c, id), calls(n)
  ticket@`,
    )}
channel howMany(c: client, id: int): client -> counters once
channel amount(id: int, n: int): counters -> client`;
    const [old, next] = [withGroups(await compiled(counters), 2), await compiled(global)];
    const deployment = new MemoryDeployment(old);
    await deployment.play(async () => {
      const client = await deployment.client();
      const takeAll = (name: string) =>
        Promise.all(
          [1, 2, 3, 4].map((k) => client.call('take', { k }, { idempotencyKey: `${name}${k}` })),
        );
      const first = await takeAll('a');
      expect(await deployment.apply(next)).toEqual([
        'calls is added',
        expect.stringContaining('gather'),
      ]);
      expect(await takeAll('a')).toEqual(first);
      expect(await takeAll('b')).toEqual(Array(4).fill({ n: 2 }));
      expect(await client.call('howMany', {})).toEqual({ n: 104 });
      await deployment.apply(old, { mapping: 'export const calls = () => [];' });
      expect(await takeAll('b')).toEqual(Array(4).fill({ n: 2 }));
      expect(await takeAll('c')).toEqual(Array(4).fill({ n: 3 }));
    });
  },
);

test('a class gains fields and methods, and changes one through its mapping', soak, async () => {
  const first =
    'export default class Account { #cents = 0; add(n: number) { return (this.#cents += n); } }';
  const second = first.replace(
    'add(',
    'notes = ["new"]; note(text: string) { return this.notes.push(text); } add(',
  );
  const third = `export default class Account { euros = 0; notes: string[] = [];
    add(n: number) { return [(this.euros += n), this.notes.length]; } }
    export function upgrade(old: { '#cents': number }, next: Account) { next.euros = old['#cents'] / 100; }`;
  const [v1, v2, v3] = [
    await compiledClass(first),
    await compiledClass(second),
    await compiledClass(third),
  ];
  const deployment = new MemoryDeployment(v1);
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('add', { key: 'ann', n: 250 });
    expect(await deployment.apply(withGroups(v2, 2))).toEqual(['the field notes is added']);
    // The instance outgrows the limit of a request.
    for (const result of [2, 3])
      expect(await client.call('note', { key: 'ann', text: 'x'.repeat(600_000) })).toEqual({
        result,
      });
    await expect(deployment.apply(v3)).rejects.toThrow('the field #cents is removed');
    await deployment.apply(v3, { mapping: 'upgrade' });
    expect(await client.call('add', { key: 'ann', n: 1 })).toEqual({ result: [3.5, 3] });
  });
});

test(
  'a class upgrade that has stopped halfway is finished with a better mapping',
  soak,
  async () => {
    const first =
      'export default class Account { cents = 0; add(n: number) { return (this.cents += n); } }';
    const withMapping = (guard: string) => `${first.replaceAll('cents', 'euros')}
    export function upgrade(old: { cents: number }, next: Account) { ${guard} next.euros = old.cents / 100; }`;
    const fragile = await compiledClass(withMapping('if (old.cents < 0) throw new Error("debt");'));
    const robust = await compiledClass(withMapping(''));
    const old = await compiledClass(first);
    const deployment = new MemoryDeployment(old);
    await deployment.play(async () => {
      const client = await deployment.client();
      const addToAll = (n: number) =>
        Promise.all([...'abcdefghijklmnop'].map((key) => client.call('add', { key, n })));
      await addToAll(100);
      const change = await planChange(deployment.admin, {
        target: fragile,
        mapping: 'upgrade',
        replace: [],
      });
      await client.call('add', { key: 'late', n: -1 });
      await submitChange(deployment.admin, change);
      await expect(deployment.settled()).rejects.toThrow('debt');
      expect((await deployment.admin.read()).owners).toContain(3);
      await expect(deployment.apply(robust)).rejects.toThrow('Give --mapping again');
      for (const mappingFrom of [undefined, 'typo']) {
        await expect(deployment.apply(robust, { mapping: 'upgrade', mappingFrom })).rejects.toThrow(
          '--mapping NAME@VERSION must name',
        );
      }
      await deployment.apply(robust, { mapping: 'upgrade', mappingFrom: old.release.version });
      expect(await addToAll(1)).toEqual(Array(16).fill({ result: 2 }));
    });
  },
);

test('an instance keeps its meaning when constants and private fields shift', soak, async () => {
  const first = `const plans = [{ name: 'free' }, { name: 'pro' }];
    enum State { Open, Closed }
    export default class Account {
      plan = plans[0]; state: State = State.Open; items: number[] = []; #n = 0;
      use() { this.plan = plans[1]; this.items.push(++this.#n); }
    }`;
  const second = `class Other { #n = 7; get() { return this.#n; } }\n${first}`
    .replace("{ name: 'pro'", "{ name: 'basic' }, $&")
    .replace(
      'use()',
      `view = { items: this.items };
      show() { return [this.plan?.name, this.#n, this.view.items, new Other().get()]; } use()`,
    );
  const [shifted, renumbered, changed] = [
    await compiledClass(second),
    await compiledClass(first.replace('Open,', 'Open, Frozen,')),
    await compiledClass(first.replace('pro', 'gold')),
  ];
  const deployment = new MemoryDeployment(await compiledClass(first));
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('use', { key: 'ann' });
    await expect(deployment.apply(renumbered)).rejects.toThrow('state has another type');
    await expect(deployment.apply(changed)).rejects.toThrow('it refers to plans.1');
    await deployment.apply(shifted);
    expect(await client.call('show', { key: 'ann' })).toEqual({ result: ['pro', 1, [1], 7] });
  });
});

test('a mapping must replace the constants and classes that are gone', soak, async () => {
  const first = `const plans = [{ name: 'free' }, { name: 'pro' }];
    class Card { n = 1; twice() { return 2 * this.n; } }
    export default class Account {
      plan = plans[0]; card = new Card();
      use() { this.plan = plans[1]; this.card.n = 4; }
      show() { return [this.plan?.name, this.card.twice()]; }
    }`;
  const next = await compiledClass(`${first.replace('pro', 'gold').replaceAll('Card', 'Pass')}
    type Old = { plan: { $constant?: string }; card: { n: number } };
    export function upgradePlan(old: Old, next: Account) { if (old.plan.$constant === 'plans.1') next.plan = plans[1]; }
    export function upgradeCard(old: Old, next: Account) { next.card = Object.assign(new Pass(), old.card); }
    export function upgrade(old: Old, next: Account) { upgradePlan(old, next); upgradeCard(old, next); }`);
  const deployment = new MemoryDeployment(await compiledClass(first));
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('use', { key: 'ann' });
    await expect(deployment.apply(next, { mapping: 'upgradeCard' })).rejects.toThrow(
      'refers to plans.1',
    );
    await expect(deployment.apply(next, { mapping: 'upgradePlan' })).rejects.toThrow(
      'refers to Card',
    );
    await deployment.apply(next, { mapping: 'upgrade' });
    expect(await client.call('show', { key: 'ann' })).toEqual({ result: ['gold', 8] });
  });
});

test('the items of a collection whose class has changed go to the mapping', soak, async () => {
  const withBag = (base: string, rest: string) => `class Bag extends ${base} {}
    export default class Account {
      bag: unknown = null;
      show() { return JSON.stringify([...(this.bag as Bag)]); }
      ${rest}`;
  const first = withBag('Map<string, number>', "use() { this.bag = new Bag([['pens', 2]]); } }");
  const next = await compiledClass(
    withBag(
      'Set<string>',
      '} export function upgrade(old: { bag: Map<string, number> }, next: Account) { next.bag = new Bag(old.bag.keys()); }',
    ),
  );
  const deployment = new MemoryDeployment(await compiledClass(first));
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('use', { key: 'ann' });
    await expect(deployment.apply(next)).rejects.toThrow('refers to Bag');
    await deployment.apply(next, { mapping: 'upgrade' });
    expect(await client.call('show', { key: 'ann' })).toEqual({ result: '["pens"]' });
  });
});

test('an added field refers to the stored parts of the instance, wherever they are', () => {
  const create = (n: number) => ({ book: { pages: [n] }, shelves: new Map([['top', { n }]]) });
  const withIndex = (base: ReturnType<typeof create>) => ({
    ...base,
    index: new Map([[base.book, new Set([base.book.pages, base.shelves.get('top')])]]),
  });
  const instance = create(7) as ReturnType<typeof withIndex>;
  addFields(instance, withIndex(create(0)), { names: new Map(), byName: new Map() });
  const [pages, shelf] = instance.index.get(instance.book) ?? [];
  expect(pages).toBe(instance.book.pages);
  expect(shelf).toBe(instance.shelves.get('top'));
  expect(instance).toEqual(withIndex(create(7)));
});

test('an apply that is run again converts no fact twice', soak, async () => {
  const version = (n: number) => compiled(`param edition = ${n}\n${counters}`);
  const [v1, v2, v3] = [await version(1), await version(2), await version(3)];
  const mapping = 'export const total = ({ k, n }) => ({ k, n: 100 * n });';
  const deployment = new MemoryDeployment(v1);
  const { admin } = deployment;
  await deployment.play(async (killFirst) => {
    killFirst();
    const applyUntil = async (
      request: UpgradeRequest,
      holds: (owners: readonly number[]) => boolean,
    ) => {
      await submitChange(admin, await planChange(admin, { ...request, replace: [] }));
      const kill = deployment.startController();
      while (!holds((await admin.read()).owners)) await admin.pause(1);
      kill();
    };
    const client = await deployment.client();
    const takeAll = () =>
      Promise.all(Array.from({ length: 16 }, (_, k) => client.call('take', { k })));
    await takeAll();
    await applyUntil({ target: v2, mapping }, (owners) => owners[100] === 3);
    // The way back is for the second version. Its buckets move first, and then only the first one is left.
    const back = {
      target: v3,
      mapping: mapping.replace('100 * n', 'n / 100'),
      mappingFrom: v2.release.version,
    };
    await applyUntil(back, (owners) => !owners.includes(3));
    const again = await planChange(admin, { target: v3, mapping: back.mapping, replace: [] });
    expect(again.before.owners).toContain(2);
    expect(again.notes).toEqual([expect.stringContaining('the mapping is not used')]);
    await expect(deployment.apply(v3, { ...back, mappingFrom: 'typo' })).rejects.toThrow(
      '--mapping NAME@VERSION must name',
    );
    deployment.startController();
    await deployment.apply(v3, back);
    expect(await takeAll()).toEqual(Array(16).fill({ n: 2 }));
  });
});

test('an upgrade is refused if its groups cannot hold the converted state', soak, async () => {
  const deployment = new MemoryDeployment(await compiled(counters));
  const next = await compiled(renamed);
  deployment.disk = 10_000;
  await deployment.play(async () => {
    await (await deployment.client()).call('take', { k: 1 });
    const mapping =
      "export const total = () => Array.from({ length: 1000 }, (_, k) => ({ $relation: 'tally', k, n: 1 }));";
    await expect(deployment.apply(next, { mapping })).rejects.toThrow('1 group cannot hold');
  });
});

test('columns and variants are matched by name', () => {
  const k = { name: 'k', type: { kind: 'int' } } as const;
  const state = (...variants: string[]) =>
    ({ name: 'state', type: { kind: 'enum', name: 'State', variants } }) as const;
  const note = { name: 'note', type: { kind: 'string' } } as const;
  const old = [k, state('Open', 'Shut')];
  expect(factConversion(old, [state('New', 'Open', 'Shut'), note, k])?.([7, 1])).toEqual([
    2,
    '',
    7,
  ]);
  expect(factConversion(old, [k, state('Open')])).toBeNull();
  expect(factConversion(old, [k])).toBeNull();
  expect(factConversion([k], [{ ...note, name: 'k' }])).toBeNull();
});

test('a field of a class may get a wider type, but no new required part', () => {
  const number = { type: 'number' } as const;
  const object = (required: string[]) =>
    ({ type: 'object', properties: { a: number, b: number }, required }) as const;
  const old = { type: 'object', properties: { a: number }, required: ['a'] } as const;
  expect(widens(number, { anyOf: [number, { type: 'null' }] })).toBe(true);
  expect(widens(old, object(['a']))).toBe(true);
  expect(widens(old, object(['a', 'b']))).toBe(false);
  expect(widens(object(['a']), old)).toBe(false);
  expect(
    widens({ type: 'array', items: number }, { type: 'array', format: 'set', items: number }),
  ).toBe(false);
});

test('a mapping that does not return is stopped', soak, async () => {
  const deployment = new MemoryDeployment(await compiled(counters));
  const next = await compiled(renamed);
  await deployment.play(async () => {
    await (await deployment.client()).call('take', { k: 1 });
    const mapping = 'export const total = () => { for (;;); };';
    await expect(deployment.apply(next, { mapping })).rejects.toThrow(
      /total\(1, ..\) .* takes more than/,
    );
  });
});

test('the mapping of a class must leave values of the declared types', soak, async () => {
  const first = `import { Reply } from 'compart/class';
    class Item { #id = 1; at = new Date(0); big = 1n; pair: [number, string?] = [1]; reply = new Reply<string>(); }
    export default class Cart {
      #n = 0; unset!: number; items = new Map<string, Item[]>();
      add() { this.items.set('a', [new Item()]); return ++this.#n; }
      reset(n: number) { this.#n = n; }
    }`;
  const next = await compiledClass(`${first.replace('#id = 1;', '$& tags = new Set<string>();')}
    export function upgradeNothing() {}
    export function upgrade(_: unknown, next: Cart) { for (const item of next.items.get('a') ?? []) item.tags = new Set(['old']); }
    export function upgradeTypo(old: { m: number }, next: Cart) { upgrade(old, next); next.reset(old.m); }`);
  const deployment = new MemoryDeployment(await compiledClass(first));
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('add', { key: 'ann' });
    await expect(deployment.apply(next, { mapping: 'upgradeNothing' })).rejects.toThrow(
      'field items does not have',
    );
    await expect(deployment.apply(next, { mapping: 'upgradeTypo' })).rejects.toThrow(
      'field #n does not have',
    );
    await deployment.apply(next, { mapping: 'upgrade' });
    expect(await client.call('add', { key: 'ann' })).toEqual({ result: 2 });
  });
});

test(
  'a backup is restored although its class has no `baseOf`, as from an earlier compiler',
  soak,
  async () => {
    const deployment = new MemoryDeployment(
      await compiledClass(`class Bag extends Set<number> {}
    export default class Cart { bag = new Bag(); add(n: number) { return this.bag.add(n).size; } }`),
    );
    const { admin } = deployment;
    await deployment.play(async () => {
      const client = await deployment.client();
      await client.call('add', { key: 'ann', n: 1 });
      const backup = structuredClone(await takeBackup(admin));
      delete Object(classOf(backup.release)).baseOf;
      Object.assign(backup.release, { version: 'earlier' });
      await restore(admin, await planRestoration(admin, backup, null));
      expect(await client.call('add', { key: 'ann', n: 2 })).toEqual({ result: 2 });
    });
  },
);
