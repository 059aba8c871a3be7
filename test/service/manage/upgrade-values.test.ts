/** An upgrade changes no value that the user did not map. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import type { Host } from '../../../src/frontends/class/guest/host.ts';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import { planChange, submitChange } from '../../../src/service/manage/change.ts';
import { compiled as compiledHost } from '../../frontends/class/support.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, compiledClass, counters } from './support/programs.ts';

type Invoke = Host['invoke'];

const imports = "import { caller, Reply, setAlarm } from 'compart/class';";
const context = { atMs: 9000, hadAlarms: true, hasAlarms: true };

async function load(text: string, others = {}): Promise<Invoke> {
  const result = await compiledHost(imports + text, others);
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  return result.value.host.invoke;
}

const call = (invoke: Invoke, method: string, state = '', args = {}) =>
  invoke(method, JSON.stringify(args), state, 1, 1000, 'ann', 0, 'a');
const show = (invoke: Invoke, state: string) => JSON.parse(call(invoke, 'show', state)[2]);
const convert = (from: Invoke, to: Invoke, state: string, mapping: string | null = null) =>
  to.version.upgrade('a', state, mapping, from.version, context);

describe('an instance', async () => {
  const version = (n: number, items: string) => `const plan = { price: ${n} };
    export default class A {
      #n = ${n}; inner = { list: [${items}] as number[] }; tags = new Set<number>([${items}]);
      gift?: number = 5; declare extra?: number; plan?: typeof plan; waiting: Reply<number>[] = [];
      assign() { this.#n = 0; return true; }
      ensure() { if (this.#n !== 0) this.#n = 0; }
      pushAndPop() { this.inner.list.push(1); return this.inner.list.pop(); }
      remove() { return this.tags.delete(7); }
      guarded() { try { this.#n = 0; } catch {} return 1; }
      drain(ns: number[]) { for (const n of ns.splice(0)) this.#n = n; return 1; }
      remind() { setAlarm(5000); }
      redeem() { delete this.gift; this.extra = 1; }
      subscribe() { this.plan = plan; }
      wait() { const reply = new Reply<number>(); this.waiting.push(reply); return reply; }
      show() { return [this.#n, this.inner.list, this.tags, this.gift, this.extra]; }
      alarm() {}
    }
    export function upgrade() {}
    export function upgradeCaller() { caller(); }
    export function upgradeDefer() { new Reply(); }
    export function upgradeSettle(_: unknown, next: A) { next.waiting.pop()?.resolve(1); }
    export function upgradeReturn() { return { gift: 1 }; }
    export function upgradeInPlace(old: { typo: number }, next: A) { next.inner.list.push(old.typo); }`;
  const [old, next] = [await load(version(0, '')), await load(version(1000, '7'))];

  test.each([
    ['assign', {}],
    ['ensure', {}],
    ['pushAndPop', {}],
    ['remove', {}],
    ['guarded', {}],
    ['remind', {}],
    ['drain', { ns: [0] }],
  ])('keeps the old initial values after %s', (method, args) => {
    const [written] = call(old, method, '', args);
    const [read] = call(old, 'show', written);
    expect(show(next, convert(old, next, read))).toEqual([0, [], [], 5, null]);
  });

  test('takes no storage if it was only read', () => {
    expect(call(old, 'show')[0]).toBe('');
    expect(next.version.changedInitialFields?.(null, old.version, context)).toEqual([
      'inner',
      'tags',
      '#n',
    ]);
    expect(old.version.changedInitialFields?.(null, old.version, context)).toEqual([]);
  });

  test.each([null, 'upgrade'])('keeps deleted and added properties with the mapping %s', (name) => {
    const [state] = call(old, 'redeem');
    expect(show(next, convert(old, next, state, name))).toEqual([0, [], [], null, 1]);
  });

  test('is refused if it holds a constant with other contents', () => {
    const [state] = call(old, 'subscribe');
    expect(convert(old, old, state)).toBe(state);
    expect(() => convert(old, next, state)).toThrow('it refers to plan');
  });

  test.each([
    ['upgradeCaller', 'has no caller()'],
    ['upgradeDefer', 'can make one Reply'],
    ['upgradeSettle', 'cannot settle a Reply'],
    ['upgradeReturn', 'return nothing'],
    ['upgradeInPlace', 'field inner does not have'],
  ])('is refused by %s', (mapping, text) => {
    expect(() => convert(old, next, call(old, 'wait')[0], mapping)).toThrow(text);
  });
});

describe('a mapping that computes NaN', async () => {
  const version = await load(`export default class A {
      n = 1; due = new Date(0); byName = new Map<string, { n: number }>();
      divide(by: number) { this.n = 0 / by; }
      show() { return String(this.n); }
      alarm() {}
    }
    type Old = { n: number; typo: number };
    export function upgrade(old: Old, next: A) { next.n = old.n * 100; }
    export function upgradeNumber(old: Old, next: A) { next.n = old.typo * 100; }
    export function upgradeDate(old: Old, next: A) { next.due = new Date(old.typo); }
    export function upgradeNested(old: Old, next: A) { next.byName.set('a', { n: -old.typo }); }`);
  const divided = (by: number) => call(version, 'divide', '', { by })[0];

  test.each([
    ['upgradeNumber', 'n'],
    ['upgradeDate', 'due'],
    ['upgradeNested', 'byName'],
  ])('is refused in %s', (mapping, field) => {
    expect(() => convert(version, version, divided(1), mapping)).toThrow(
      `NaN into the field ${field};`,
    );
  });

  test('may carry over a stored NaN', () => {
    expect(show(version, convert(version, version, divided(0), 'upgrade'))).toBe('NaN');
  });
});

describe('a call that leaves a new instance as it was', async () => {
  const writes = [
    'if (this.on) this.on = false',
    'this.on &&= false',
    'delete this.counts.a',
    'Reflect.set(this, "on", false)',
    'Object.assign(this, {})',
    'const alias = this.list; if (alias[0]) alias.pop()',
    'let alias: number[] = []; alias = this.list; alias.pop()',
    'const copy = [this.list]; copy[0].pop()',
    '(this.list as any).pop()',
    'if (this.on) [this.on] = [false]',
    'this.#clear()',
    'empty(this.list)',
    '[this.list].forEach(empty)',
    'this.part.visit()',
  ];
  const reads = [
    'let sum = 0; for (const n of this.list) sum += n',
    'const found: number[] = []; found.push(...this.list)',
    '[...this.list].sort(); Object.keys(this.counts).reverse()',
    'new View(this.list.length); this.part instanceof Counter',
    'try { JSON.parse("{"); } catch {} caller()',
  ];
  const bodies = [...writes, ...reads];
  const invoke = await load(`const empty = (list: number[]) => { while (list[0]) list.pop(); };
    class Part { visit() {} }
    class Counter extends Part { n = 0; visit() { if (this.n) this.n--; } }
    class View { size: number; constructor(size: number) { this.size = size; } }
    export default class A { on = false; list: number[] = []; counts: Record<string, number> = {};
      part: Part = new Counter(); #clear() { if (this.on) this.on = false; } alarm() {}
      ${bodies.map((body, index) => `m${index}() { ${body}; return 1; }`).join('\n')} }`);

  test.each(bodies)('stores it only if it may write: %s', (body) => {
    const [state, outcome] = call(invoke, `m${bodies.indexOf(body)}`);
    expect([outcome, state !== '']).toEqual(['returned', writes.includes(body)]);
  });
});

test.each(['Money', ''])('objects keep their class %s if the imports change', async (name) => {
  const money = (unit: string) => `export default class ${name} { #n: number;
    constructor(n: number) { this.#n = n; } text() { return this.#n + ' ${unit}'; } }`;
  const version = (...paths: readonly string[]) =>
    load(
      `${paths.map((path) => `import ${path.slice(0, 3)} from './${path}/money.ts';`).join('')}
      export default class A { all: (eur | usd)[] = []; alarm() {}
        pay() { this.all.push(new eur(5), new usd(7)); } show() { return this.all.map((m) => m.text()); } }`,
      Object.fromEntries(paths.map((path) => [`${path}/money.ts`, money(path.slice(0, 3))])),
    );
  const old = await version('eur', 'usd');
  const [state] = call(old, 'pay');
  const oneMoved = await version('usd', 'euro');
  expect(show(oneMoved, convert(old, oneMoved, state))).toEqual(['5 eur', '7 usd']);
  const bothMoved = await version('usdollar', 'euro');
  expect(() => convert(old, bothMoved, state)).toThrow('which the new version lacks');
});

test('a private field follows its renamed class, unless that is ambiguous', soak, async () => {
  const version = (one: string, other: string) =>
    load(`class ${one} { #n = 0; protected first(by: number) { return (this.#n += by); } }
      class ${other} extends ${one} { #n = 0; protected second(by: number) { return (this.#n += by); } }
      export default class A extends ${other} { alarm() {}
        pay() { this.first(5); this.second(600); } show() { return [this.first(0), this.second(0)]; } }
      export function upgrade() {}`);
  const [old, renamed, both] = [
    await version('B', 'C'),
    await version('B', 'D'),
    await version('E', 'D'),
  ];
  const [state] = call(old, 'pay');
  for (const mapping of [null, 'upgrade']) {
    expect(show(renamed, convert(old, renamed, state, mapping))).toEqual([5, 600]);
    expect(() => convert(old, both, state, mapping)).toThrow('which class now has B.#n');
  }
});

test('a changed class needs a mapping, whatever the type of the field that holds it', async () => {
  const version = (field: string) => `class Pay { id = 1; }
    class Card extends Pay { ${field} = 30; }
    class Table extends Map<string, number> { ${field} = 30; }
    const Mixed = ((Base: typeof Pay) => class extends Base { ${field} = 30; })(Pay);
    namespace Bank { export class Wire { ${field} = 30; } }
    export default class A { held = new Set<unknown>(); alarm() {}
      add(n: number) { this.held.add([new Pay(), new Card(), new Table(), new Mixed(), new Bank.Wire()][n]); }
      show() { return [...this.held].map((each) => (each as Card).${field}); } }
    export function upgradeNothing() {}
    export function upgrade(old: { held: any[] }) { for (const each of old.held) each.amount = each.cents; }`;
  const [old, next] = [await load(version('cents')), await load(version('amount'))];
  const [unchanged = '', ...changed] = [0, 1, 2, 3, 4].map((n) => call(old, 'add', '', { n })[0]);
  expect(convert(old, next, unchanged)).toBe(unchanged);
  for (const state of changed) {
    for (const mapping of [null, 'upgradeNothing'])
      expect(() => convert(old, next, state, mapping)).toThrow('has other fields');
    expect(show(next, convert(old, next, state, 'upgrade'))).toEqual([30]);
  }
});

test('a renumbered enum needs a mapping, even if no type of a field shows it', soak, async () => {
  const version = async (variants: string) => {
    const invoke = await load(`const enum State { ${variants} }
      export default class A { sums: number[] = []; pay() { this.sums[State.Paid] = 5; } alarm() {} }`);
    return invoke.version;
  };
  const old = await version('Open, Paid');
  expect((await version('Open, Paid, Late')).breakingChange?.(old)).toBeUndefined();
  expect((await version('Open, Late, Paid')).breakingChange?.(old)).toBe(
    'State.Paid has another value',
  );
});

test('a constant may change its code, but none of its values', soak, async () => {
  const version = (n: string) => `const pattern = /${n}/, bytes = new Uint8Array([${n.length}]);
    const typed = { v: ${n} }, coded = { v: 1, label() { return ${n}; } };
    const free = { v: 0 }, pro = { v: 9 }, repeated = [free, pro, ${n === '1' ? 'free' : 'pro'}];
    const heir = Object.create({ v: ${n} });
    export default class A { x: unknown; pattern() { this.x = pattern; } bytes() { this.x = bytes; }
      repeated() { this.x = repeated; } heir() { this.x = heir; }
      typed() { this.x = typed; } coded() { this.x = coded; } alarm() {} }`;
  const [old, next] = [await load(version('1')), await load(version('"1"'))];
  for (const name of ['pattern', 'bytes', 'typed', 'repeated', 'heir'])
    expect(() => convert(old, next, call(old, name)[0])).toThrow(`it refers to ${name}`);
  const [state] = call(old, 'coded');
  expect(convert(old, next, state)).toBe(state);
});

test('a constructor gets no caller, and replaces no alarm', soak, async () => {
  const version = (members: string) => `export default class A { owner = caller(); ${members}
    remind() { setAlarm(5000); } alarm() {} show() { return { ...this } as unknown; } }
    export function upgrade(_: unknown, next: { payer: string }) { next.payer = ''; }`;
  const old = await load(version(''));
  const [[idle], [reminded]] = [call(old, 'show'), call(old, 'remind')];
  const paid = await load(version('payer = caller();'));
  expect(() => convert(old, paid, idle)).toThrow('no caller() for the field payer');
  expect(show(paid, convert(old, paid, idle, 'upgrade'))).toEqual({ owner: 'ann', payer: '' });

  const timed = await load(version('constructor() { setAlarm(Date.now() + 700); }'));
  const alarmOf = (state: string) => timed.version.sleepOf?.(state);
  expect(alarmOf(convert(old, timed, idle))).toMatchObject({ atMs: 9700 });
  expect(() => convert(old, timed, reminded)).toThrow('sets another');
  expect(alarmOf(convert(old, timed, reminded, 'upgrade'))).toMatchObject({ atMs: 5000 });
  expect(alarmOf(convert(timed, timed, idle))).toBeNull();
});

const account = (members: string): string => `export default class Account { ${members}
  add(n: number) { return (this.cents += n); } show() { return { ...this } as unknown; } }`;

test(
  'apply and restore keep a balance of 0, and give an added field their time',
  soak,
  async () => {
    const next = await compiledClass(account('cents = 1000; since = Date.now();'));
    const deployment = new MemoryDeployment(await compiledClass(account('cents = 0;')));
    const { admin } = deployment;
    await deployment.play(async () => {
      const client = await deployment.client();
      for (const n of [50, -50]) await client.call('add', { key: 'ann', n });
      const backup = await takeBackup(admin);
      const restoreIt = async () => restore(admin, await planRestoration(admin, backup, null));
      for (const change of [() => deployment.apply(next), restoreIt]) {
        const startMs = admin.wallMs();
        await change();
        const since = expect.toSatisfy((ms) => startMs <= ms && ms < admin.wallMs());
        expect(await client.call('show', { key: 'ann' })).toEqual({ result: { cents: 0, since } });
      }
      expect(await client.call('add', { key: 'new', n: 0 })).toEqual({ result: 1000 });
    });
  },
);

test('the alarm of a mapping fires without a call, and goes with `setAlarm`', soak, async () => {
  const timed = await compiledClass(`import { setAlarm } from 'compart/class';
    ${account('cents = 0; alarm() { this.cents = 777; setAlarm(Date.now() + 20_000); }')}
    export function upgrade() { setAlarm(Date.now() + 600); }`);
  const plain = await compiledClass(`${account('cents = 0;')} export function upgrade() {}`);
  const deployment = new MemoryDeployment(plain);
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    await client.call('add', { key: 'ann', n: 1 });
    await deployment.apply(timed, { mapping: 'upgrade' });
    await admin.pause(2000);
    expect((await takeBackup(admin)).rows[0]).toContainEqual([
      'instance',
      ['ann', expect.stringContaining('"cents",777')],
    ]);
    expect(await deployment.apply(plain, { mapping: 'upgrade' })).toContain(
      'all alarms are cancelled',
    );
    await admin.pause(20_000);
    expect(await client.call('add', { key: 'ann', n: 0 })).toEqual({ result: 777 });
  });
});

test(
  'all moves of a resumed upgrade agree on its time and on the initial facts',
  soak,
  async () => {
    const initial = Array.from({ length: 16 }, (_, k) => `init tally(${k}, 1000)\n`).join('');
    const target = await compiled(
      counters.replaceAll('total', 'tally').replace('  counted', `${initial}$&`),
    );
    const mapping =
      "export const total = ({ k }) => ({ $relation: 'tally', k, n: k ? Date.now() : +new Date() });";
    const deployment = new MemoryDeployment(await compiled(counters));
    const { admin } = deployment;
    await deployment.play(async (killController) => {
      const client = await deployment.client();
      for (const k of [0, 3]) await client.call('take', { k });
      const change = await planChange(admin, { target, mapping, replace: [] });
      const [atMs] = change.after.groups.flatMap(({ upgrade }) => upgrade?.atMs ?? []);
      await submitChange(admin, change);
      while ((await admin.read()).owners[0] !== 3) await admin.pause(1);
      killController();
      await submitChange(admin, await planChange(admin, { target, mapping, replace: [] }));
      deployment.startController();
      await deployment.settled();
      const tallies = (await takeBackup(admin)).rows.flat().filter(([table]) => table === 'tally');
      expect(Object.fromEntries(tallies.map(([, fact]) => fact))).toEqual({ 0: atMs, 3: atMs });
    });
  },
);

test(
  'the instances that an earlier compiler did not store change only on request',
  soak,
  async () => {
    const version = (cents: number) =>
      compiledClass(`import { setAlarm } from 'compart/class';
    ${account(`cents = ${cents}; remind() { setAlarm(1e9); } alarm() {}`)}`);
    // This is the role of `version(0)`, as commit 4764d9be has compiled it.
    const role = gunzipSync(readFileSync(join(root, 'test/data/earlier-account.ir.gz')));
    const [earlier, same, changed] = [
      await compiled(`${role}`),
      await version(0),
      await version(1000),
    ];
    const deployment = new MemoryDeployment(earlier);
    const { admin } = deployment;
    await deployment.play(async () => {
      const client = await deployment.client();
      await client.call('remind', { key: 'ann' });
      const backup = await takeBackup(admin);
      await restore(admin, await planRestoration(admin, backup, null));
      await expect(deployment.apply(changed)).rejects.toThrow('initial value of cents');
      expect(await deployment.apply(same)).toEqual([expect.stringContaining('never written')]);
      await deployment.apply(changed);
      expect(await client.call('add', { key: 'ann', n: 0 })).toEqual({ result: 0 });
      await expect(planRestoration(admin, backup, null)).rejects.toThrow('initial value of cents');
      await expect(deployment.apply(earlier)).rejects.toThrow('Compile its class again');
    });
  },
);
