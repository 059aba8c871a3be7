/** A class that is stored between its calls behaves as it does in plain JavaScript. */
import { transformSync } from 'esbuild';
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { generatedCalls } from '../../../src/frontends/class/workload.ts';
import { compiled, Instance, roleOf } from './support.ts';

const awkward = `
  const IDLE = { name: 'idle' };
  enum Color { Red, Green }
  class Link { next: Link | null = null; #n: number; constructor(n: number) { this.#n = n; }
    static of(link: Link | null) { return link && #n in link ? link.#n : -1; } }
  class Tally extends Map<number, bigint> { adds = 0;
    add(n: number) { this.adds++; this.set(n, (this.get(n) ?? 2n ** 70n) + 1n); } }
  class Base { #count = 0; bump(n: number) { return this.#count += n; } }
  export default class Awkward extends Base {
    #count = 100;
    mode = IDLE;
    color?: Color;
    ring = new Link(0);
    jobs: { n: number }[] = [];
    marked = new Set<{ n: number }>();
    tally = new Tally();
    odd: (number | undefined)[] = new Array(3);
    names: Record<string, Date> = {};
    toggle(n: number) { this.mode = n % 2 ? IDLE : { name: 'idle' }; this.color = n % 2; return this.#less(); }
    #less() { do this.#count--; while (this.#count % 3); return this.#count; }
    link(n: number) { const link = new Link(n); link.next = this.ring.next ?? this.ring; this.ring.next = link; return 0; }
    mark(n: number) { const job = this.jobs[n] ?? { n }; job.n++; this.jobs.push(job); return this.marked.add(job).size; }
    count(n: number) { if (!this.tally.delete(n + 1)) this.tally.add(n); return this.tally.adds; }
    put(n: number) { this.odd[n] = [-0, NaN, Infinity, undefined, 0.1][n]; return this.odd.length; }
    name(n: number) { this.names = { ...this.names, [['__proto__', 'constructor', '\\ud800'][n % 3]]: new Date(n) }; return 0; }
    show(n: number) {
      let link = this.ring;
      while (n-- > 0) link = link.next ?? link;
      return [this.mode === IDLE, this.color, Link.of(link), link.constructor.name, [...this.tally],
        this.odd.map((x) => 1 / x!), Object.keys(this.odd), JSON.stringify(structuredClone([this.jobs, this.names]))].join('|');
    }
  }`;

const seed = 0;

test(`random calls get the answers of an object that stays in memory (seed ${seed})`, async () => {
  const { code } = transformSync(awkward, {
    loader: 'ts',
    format: 'iife',
    globalName: 'plain',
    keepNames: true,
  });
  const real = new Function(`${code}; return new plain.default()`)();
  const instance = new Instance(await roleOf(awkward));
  const prng = Prng.fromSeed(seed);
  const methods = ['bump', 'toggle', 'link', 'mark', 'count', 'put', 'name'];
  for (let round = 0; round < 200; round++) {
    for (const method of [prng.pick(methods), 'show']) {
      const n = prng.below(6);
      expect(instance.call(method, { n }), `${method}(${n})`).toEqual(real[method](n));
    }
  }
});

describe('a call', async () => {
  const role = await roleOf(
    `import { shared, twice } from './other.js';
    type Shape = { kind: 'dot' } | { kind: 'box'; size: [number, number?] };
    type List = { next?: List };
    export default class {
      items: unknown[] = [];
      add(...items: number[]) { return this.items.push(...items.map(twice)); }
      clear() { this.items = []; return this; }
      convert(m: Map<string, Set<bigint>>, d: Date, o = 7) { return [m, m.get('a')?.has(5n), d.getTime(), o, 1 / 0]; }
      shape(key: string, { shape }: { shape: Shape }) { return key + shape.kind; }
      chain(n: number) { let list: List = {}; while (n-- > 0) list = { next: list }; this.items.push(list); }
      time() { this.items = [1]; return [Date.now(), +new Date()]; }
      dice() { return Math.random(); }
      fail(how: string) {
        this.items.push(1);
        const alias = shared;
        const fork = (n: number): number => n && fork(n - 1) + fork(n - 1);
        if (how === 'throw') throw new Error('full');
        if (how === 'loop') for (;;);
        if (how === 'catch') try { fork(99); } catch {}
        if (how === 'closure') this.items.push(fork);
        if (how === 'weak') this.items.push(new WeakMap());
        if (how === 'large') this.items[1e9] = 1;
        if (how === 'list') alias.list.push(1);
        if (how === 'set') alias.set.add(1);
        if (how === 'date') alias.date.setTime(1);
        if (how === 'getter') this.items.push({ get n() { return 1; } });
        const table: any = {};
        (table[how] ??= {}).polluted = true;
        table.constructor = 1;
        if (how === 'named') throw Object.assign(new RangeError(), { name: 'Mine' }) + ' ' + table.constructor;
      }
    }`,
    {
      'other.ts':
        'export const shared = { list: [0], set: new Set(), date: new Date(0) }, twice = (n: number) => 2 * n;',
    },
  );

  test.each([
    ['throw', 'full'],
    ['loop', 'more than 5000000 steps'],
    ['catch', 'more than 5000000 steps'],
    ['closure', 'a function cannot be stored'],
    ['weak', 'WeakMap cannot be stored'],
    ['large', 'more than 4194304 characters'],
    ['list', 'not extensible'],
    ['set', 'shared.set is read only'],
    ['date', 'shared.date is read only'],
    ['getter', 'accessor n cannot be stored'],
    ['__proto__', 'outside the instance are frozen'],
    ['toString', 'outside the instance are frozen'],
    ['named', 'Mine 1'],
  ])('that fails changes nothing: %s', (how, message) => {
    const instance = new Instance(role);
    expect(instance.call('add', { items: [1, 2] })).toBe(2);
    expect(instance.call('fail', { how })).toEqual({ threw: expect.stringContaining(message) });
    expect(instance.call('add')).toBe(2);
  });

  const converted = { m: [['a', ['5']]], d: '1970-01-01T01:00:01+01:00' };
  const box = (size: unknown) => ({ key2: 'a ', argument2: { shape: { kind: 'box', size } } });

  test('converts its arguments and its result', () => {
    const instance = new Instance(role);
    expect(instance.call('convert', converted)).toEqual([converted.m, true, 1000, 7, 'Infinity']);
    expect(instance.call('shape', box([0.5]))).toBe('a box');
  });

  test.each([
    ['add', { items: [1, '2'] }, 'add.items[1] is "2", expected a number'],
    ['add', { constructor: 1 }, 'add has no field "constructor"'],
    ['chain', {}, 'chain.n is missing'],
    ['convert', { ...converted, d: '1970-01-01T00:00:00' }, 'expected a time'],
    ['convert', { ...converted, m: [['a', [2 ** 53]]] }, 'expected a string of digits'],
    ['convert', { ...converted, d: '2030-02-31T00:00:00Z' }, 'expected a time'],
    ['shape', box([]), 'size has fewer than 1 items'],
    ['shape', box([1, 2, 3]), 'size has more than 2 items'],
  ])('of %s with %j is invalid', (method, args, message) => {
    const invalid = expect.stringContaining(message);
    expect(new Instance(role).call(method, args)).toEqual({ invalid });
  });

  test('stores a long chain, and keeps an instance that is like new again', () => {
    const instance = new Instance(role);
    expect(instance.call('chain', { n: 50_000 })).toBeNull();
    expect(instance.call('clear')).toBeNull();
    expect(instance.state).toMatch(/^.{1,1000}$/);
  });

  test('has the time of its request, unless the instance has seen a later one', () => {
    const instance = new Instance(role);
    const times = [50, 40, 60].map((nowMs) => Object.assign(instance, { nowMs }).call('time'));
    expect(times.flat()).toEqual([50, 50, 50, 50, 60, 60]);
  });

  test('has the random numbers of its request id', () => {
    const [first, second] = [new Instance(role), new Instance(role)].map((each) =>
      Array.from({ length: 100 }, () => Math.floor(6 * Number(each.call('dice')))),
    );
    expect(first).toEqual(second);
    expect(new Set(first)).toEqual(new Set([0, 1, 2, 3, 4, 5]));
  });
});

describe('an alarm', async () => {
  const role = await roleOf(`
    import { setAlarm } from 'compart/class';
    export default class Clock {
      rings: number[] = [];
      fails = false;
      set(at: number | null, fails = false) { setAlarm(at); this.fails = fails; if (at === 0) throw 'no'; }
      rung() { return this.rings; }
      alarm() { this.rings.push(Date.now()); if (this.fails) throw new Error('broken'); }
    }`);
  const atMs = 1_065_520;
  const armed = (fails = false): Instance => {
    const instance = new Instance(role);
    instance.call('set', { at: atMs, fails });
    return instance;
  };

  test('fires once, and never early', () => {
    const instance = armed();
    expect(instance.wait(65_519)).toBe(3);
    expect(instance.call('rung')).toEqual([]);
    expect(instance.wait(1e6)).toBe(1);
    expect(instance.call('rung')).toEqual([1_065_550]);
  });

  test('that is overdue fires before a call', () => {
    const instance = Object.assign(armed(), { nowMs: atMs });
    expect(instance.call('rung')).toEqual([atMs]);
    expect(instance.wakesAtMs).toBeNull();
  });

  test.each([
    ['cancelled', null, []],
    ['replaced', 1_000_500, [1_000_500]],
    ['kept by a call that throws', 0, [1_065_550]],
  ])('is %s', (_, at, rings) => {
    const instance = armed();
    instance.call('set', { at });
    instance.wait(1e6);
    expect(instance.call('rung')).toEqual(rings);
  });

  test('that throws changes nothing, and the next caller is told', () => {
    const instance = armed(true);
    instance.wait(1e6);
    expect(instance.call('rung')).toEqual({ threw: 'the alarm threw: broken' });
    expect(instance.call('rung')).toEqual([]);
  });
});

test('a call finds no deadline that has passed, also in a class from a mixin', async () => {
  const role = await roleOf(`
    import { setAlarm } from 'compart/class';
    interface Timed { at(): number }
    class Deadline implements Timed { constructor(private ms: number) {} at() { return this.ms; } }
    class Queue {
      due: Timed[] = [];
      $() { this.due = [1, 2, 3, 2e6].map((ms) => new Deadline(ms)); setAlarm(1); }
      alarm() { this.due.shift(); setAlarm(this.due[0]?.at() ?? null); }
    }
    const sized = <T extends new (...args: any[]) => Queue>(Base: T) =>
      class extends Base { size() { return this.due.length; } };
    export default sized(Queue);`);
  const instance = new Instance(role);
  instance.call('$');
  expect(instance.call('size')).toBe(1);
});

test('a reply is settled once, by a call that does not throw', async () => {
  const gate = new Instance(
    await roleOf(`import { caller, Reply } from 'compart/class';
    export default class Gate {
      waiting: Reply<string>[] = [];
      wait() { const reply = new Reply<string>(); this.waiting.push(reply); return reply; }
      open(fails: boolean) { for (const each of this.waiting) each.resolve(caller()); if (fails) throw new Error('no'); }
      close() { for (const each of this.waiting) each.reject('closed'); }
      steal() { return this.waiting[0]; }
    }`),
  );
  expect(gate.call('wait')).toEqual({ waits: '' });
  expect(gate.call('steal')).toEqual({ threw: expect.stringContaining('only the call') });
  gate.call('open', { fails: true });
  expect(gate.answers).toEqual([]);
  gate.caller = 'bob';
  gate.call('open', { fails: false });
  gate.call('wait');
  gate.call('close');
  expect(gate.answers).toEqual(['0 returned "bob"', '4 threw closed']);
});

test('the constructor sees the first caller', async () => {
  const diary = new Instance(
    await roleOf(`import { caller } from 'compart/class';
    export default class Diary { owner = caller(); isMine() { return this.owner === caller(); } }`),
  );
  expect(diary.call('isMine')).toBe(true);
  diary.caller = 'bob';
  expect(diary.call('isMine')).toBe(false);
});

test('null for an optional property is absence, unless its type has null', async () => {
  const settings = new Instance(
    await roleOf(`type Values = { limit: number; note: string | null };
    export default class Settings {
      values: Values = { limit: 5, note: 'a' };
      update(changes: Partial<Values>) { return Object.assign(this.values, changes); }
    }`),
  );
  const changes = { limit: null, note: null };
  expect(settings.call('update', { changes })).toEqual({ limit: 5, note: null });
});

test('a method may return a match, and have the name of a session channel', async () => {
  const text =
    'export default class A { session_open(s: string) { return s.match(/#./g) ?? []; } }';
  expect(new Instance(await roleOf(text)).call('session_open', { s: '#a #b' })).toEqual([
    '#a',
    '#b',
  ]);
});

describe('a recursive parameter', async () => {
  const text = `type Term = { of: Term; op: 'neg' } | { of: Term; op: 'id' } | { sum: Term[] } | bigint;
    type Post = { at: Date; next: Post | undefined };
    export default class {
      value(t: Term): bigint {
        if (typeof t === 'bigint') return t;
        if ('sum' in t) return t.sum.reduce((n: bigint, each) => n + this.value(each), 0n);
        return t.op === 'neg' ? -this.value(t.of) : this.value(t.of);
      }
      last(t: Term, post?: Post): number { return post?.next ? this.last(t, post.next) : post?.at.getTime() ?? 0; }
    }`;
  const instance = new Instance(await roleOf(text));
  const nested = (levels: number): unknown =>
    levels === 0 ? '7' : { of: nested(levels - 1), op: 'id' };

  test('is converted and checked at every level', () => {
    const at = '1970-01-01T00:00:01Z';
    expect(instance.call('last', { t: '1', post: { at, next: { at } } })).toBe(1000);
    expect(instance.call('value', { t: { sum: ['1', nested(150)] } })).toBe('8');
    expect(instance.call('value', { t: { sum: [{ sum: [true] }] } })).toEqual({
      invalid: expect.stringContaining('value.t.sum[0].sum[0] is true'),
    });
    expect(instance.call('value', { t: nested(300) })).toHaveProperty('invalid');
  });

  test('gets valid arguments from the default workload', async () => {
    const result = await compiled(text);
    const calls = generatedCalls(result.kind === 'ok' ? result.value.exported.methods : []);
    expect(calls.join()).toContain('"of":{"of"');
    for (const [method, args] of calls) {
      expect(instance.call(method, JSON.parse(args)), args).not.toBeTypeOf('object');
    }
  });
});

describe('built-in classes', async () => {
  const role =
    await roleOf(`const base = new URL('https://a.example/'), encoder = new TextEncoder();
    export default class {
      query: string[][] = [];
      bytes: Uint8Array<ArrayBuffer> = encoder.encode('abc');
      views: Uint8Array[] = [];
      letter = /./g;
      open(link: string) {
        try { this.query.push(...new URL(link, base).searchParams); } catch (e) { return e instanceof TypeError && Object(e).code; }
        return this.query;
      }
      next() { this.bytes[0]++; return btoa(new TextDecoder().decode(this.bytes) + this.letter.exec('xy')); }
      host(link: string) { return new URL(link).host; }
      view() { this.views.push(this.bytes.subarray(1)); }
    }`);

  test('of Node.js work, and stay unfrozen for the node', () => {
    const instance = new Instance(role);
    instance.call('open', { link: '?a=1' });
    expect(instance.call('open', { link: '/' })).toEqual([['a', '1']]);
    expect(instance.call('open', { link: 'http://' })).toBe('ERR_INVALID_URL');
    expect(instance.call('host', { link: 'x' })).toEqual({ threw: 'Invalid URL' });
    expect([URL, URL.prototype, TextEncoder, Function.prototype].filter(Object.isFrozen)).toEqual(
      [],
    );
  });

  test('keep their bytes and positions, unless they share a buffer', () => {
    const instance = new Instance(role);
    expect([instance.call('next'), instance.call('next')]).toEqual(['bbcx', 'cbcy'].map(btoa));
    expect(instance.call('view')).toEqual({ threw: expect.stringContaining('two views') });
  });
});

test('random numbers differ by key and by time, because groups hand out the same request ids', async () => {
  const role = await roleOf('export default class { dice() { return Math.random(); } }');
  const draws = [{}, {}, { key: 'b' }, { nowMs: 1 }].map((changes: object) =>
    Object.assign(new Instance(role), changes).call('dice'),
  );
  expect(draws.map((each) => draws.indexOf(each))).toEqual([0, 0, 2, 3]);
});
