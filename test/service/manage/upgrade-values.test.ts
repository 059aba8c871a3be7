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

async function load(text: string): Promise<Invoke> {
  const result = await compiledHost(imports + text);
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
    expect(next.version.changedInitialField?.(null, old.version, context)).toBeDefined();
    expect(old.version.changedInitialField?.(null, old.version, context)).toBeUndefined();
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

test('a constant may change its code, but none of its values', soak, async () => {
  const version = (n: string) => `const pattern = /${n}/, bytes = new Uint8Array([${n.length}]);
    const typed = { v: ${n} }, coded = { v: 1, label() { return ${n}; } };
    export default class A { x: unknown; pattern() { this.x = pattern; } bytes() { this.x = bytes; }
      typed() { this.x = typed; } coded() { this.x = coded; } alarm() {} }`;
  const [old, next] = [await load(version('1')), await load(version('"1"'))];
  for (const name of ['pattern', 'bytes', 'typed'])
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
      await expect(deployment.apply(changed)).rejects.toThrow('initial value of the field cents');
      expect(await deployment.apply(same)).toEqual([expect.stringContaining('never written')]);
      await deployment.apply(changed);
      expect(await client.call('add', { key: 'ann', n: 0 })).toEqual({ result: 0 });
      await expect(planRestoration(admin, backup, null)).rejects.toThrow('the field cents');
      await expect(deployment.apply(earlier)).rejects.toThrow('Compile its class again');
    });
  },
);
