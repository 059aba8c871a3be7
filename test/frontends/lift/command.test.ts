/** The reports, exit statuses and diagnostics of `optimize lift`. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from '../../tools/cli/support.ts';

const classOf = (members: string): string =>
  `class A {\n${members}\nn = 0; get() { return this.n; }\n}\n`;

function lift(members: string, ...flags: readonly string[]) {
  return liftFile(classOf(members), ...flags);
}

function liftOrdered(members: string, order: string, ...flags: readonly string[]) {
  return liftFile(`/** @order ${order} */\n${classOf(members)}`, ...flags);
}

async function liftFile(text: string, ...flags: readonly string[]) {
  const folder = freshFolder();
  const [file, program] = [join(folder, 'a.ts'), join(folder, 'a.ir')];
  writeFileSync(file, text);
  return { ...(await run('lift', file, '--out', program, ...flags)), program };
}

const register = 'set(x: number) { this.n = x; }';

test('a pair that does not commute is shown with an order that works', async () => {
  const asked = await lift(register);
  expect([asked.status, existsSync(asked.program)]).toEqual([1, false]);
  expectOneScreen(asked.out, /^A: needs an order/);
  expect(asked.out).toContain('After set(1); set(2), get() returns 2.');
  expect(asked.out).toContain('/** @order time */');
  const ordered = await liftOrdered(register, 'time', '--json');
  expect(JSON.parse(ordered.out)).toMatchObject({ schema: 'compart/lift@1', verdict: 'lifted' });
  expect((await run('sim', ordered.program, '--faults', 'all')).status).toBe(0);
});

test.each([
  ['next() { return ++this.n; }', 1, /^A: impossible/],
  ['grow() { this.n = 2 * this.n + 1; }', 3, /^A: no lattice was found/],
])('%s is offered a log', async (members, status, verdict) => {
  const refused = await lift(members);
  expect([refused.status, existsSync(refused.program)]).toEqual([status, false]);
  expectOneScreen(refused.out, verdict);
  expect(refused.out).toContain('--tolerate 1');
});

test.each([
  ['f() { this.n = ; }', 'LF0001', ';'],
  ['f() { while (this.n < 3) this.n++; }', 'LF0002', 'while'],
  ['f() { this.n = Date.now(); }', 'LF0002', 'Date'],
  ['f() { this.n += Math.random(); }', 'LF0002', 'Math'],
  ['f() { this.n += 0.5; }', 'LF0002', '0.5'],
  ['f(x: number) { this.n = x / 2; }', 'LF0002', 'x / 2'],
  ['f() { throw new Failure(this); }', 'LF0002', 'this'],
  ['async f() { this.n++; }', 'LF0002', 'async'],
  ['f() { this.f(); }', 'LF0002', 'this.f'],
  ['f(xs: number[]) {}', 'LF0002', 'xs'],
  ['constructor(start: number) {}', 'LF0002', 'start'],
  ['a = new Set<number>(); b = this.a;', 'LF0002', 'b ='],
  ['a = { x: 0 }; b = { x: 0 }; f() { this.a = this.b; }', 'LF0002', 'this.a'],
  [
    'm = new Map<number, number>(); f() { this.n += this.m.get(1)!; this.m.set(1, 1); }',
    'LF0003',
    'this.n',
  ],
  ['top = Infinity; f() { this.n = this.top - 1; }', 'LF0003', 'this.top'],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of a class
  ['top = Infinity; f() { this.n++; return `is ${this.top}`; }', 'LF0003', '`is'],
  ['top = Infinity; f() { this.n++; } g() { return "is " + -this.top; }', 'LF0003', '"is'],
  ['top = Infinity; f() { return this.top > Number.MAX_SAFE_INTEGER; }', 'LF0002', 'MAX'],
  ['static cap = 1; static { A.cap = 2; }', 'LF0002', 'static {'],
])('%s gets %s at the construct', async (members, code, construct) => {
  const { status, err, program } = await lift(members);
  expect([status, existsSync(program)]).toEqual([2, false]);
  expect(err).toContain(code);
  expect(err).toContain(`a.ts:2:${members.indexOf(construct) + 1}`);
});

test('a program that answers otherwise than the real class is not written', async () => {
  // Symbolic execution does not know that a parameter can hide `Infinity`.
  const members = 'inc() { this.n++; } over(Infinity: number) { return this.n > Infinity; }';
  const { status, err, program } = await lift(members);
  expect([status, existsSync(program)]).toEqual([2, false]);
  expect(err).toMatch(/LF0005.*\(false\).*\(true\).*a\.ts:2:21.*inc\(\); over\(/s);
});

test('only the code that the methods reach is run', async () => {
  const { out } = await liftFile(`import { fail } from 'nowhere';
    const unused = fail(), step = 2;
    export default class { static x = fail(); #n = 0; up() { this.#n += step; } get n() { return this.#n; } }
    fail();`);
  expect(out).toMatch(/lifted.*Test +[\d,]{3,} random calls/s);
});

test('a statement that changes the class is refused', async () => {
  const { err } = await liftFile(`class A { static cap = 1; n = 0; up() { this.n += A.cap; } }
A.cap = 2;`);
  expect(err).toMatch(/LF0002.*a\.ts:2:1/s);
});

test('an infinite answer is reported, and an overflow is no difference', async () => {
  const { out } = await lift(`low = Infinity; lowest() { return this.low; }
    add(x: number) { this.low = Math.min(this.low, x); this.n += x * x * 5_000_000_000; }`);
  expect(out).toMatch(/^A: lifted/);
  expect(out.match(/\w+(?= may return Infinity)/g)).toEqual(['lowest']);
});

test('an infinite answer that no random call reaches is reported too', async () => {
  const rare = 'a * 7 === 86415 ? Infinity : this.n';
  const { out } = await lift(`add() { this.n++; } raw(a: number) { return ${rare}; }`);
  expect(out).toContain('raw may return Infinity');
});

test.each(['', 'tim', 'set < get', 'set < set', 'set > set'])('"%s" is no order', async (order) => {
  expect(await liftOrdered(register, order)).toMatchObject({
    status: 2,
    err: expect.stringContaining('LF0004'),
  });
});

test.each([
  'if (this.s.size < 50) this.s.add(u);',
  'if (this.n < 3 && !this.s.has(u)) { this.s.add(u); this.n++; }',
])('two different elements compete for the last place in %s', soak, async (body) => {
  const { out } = await lift(`s = new Set<string>(); book(u: string) { ${body} }
    has(u: string) { return this.s.has(u); }`);
  expect(out).toMatch(/^A: impossible/);
  expect(new Set(out.match(/(?<=(replica|another), )book\(.*?\)/g)).size).toBe(2);
});

test('a capped counter is not blamed for a conflict between other updates', async () => {
  const { out } = await lift(`inc() { if (this.n < 2) this.n++; }
    m = 0; mix(x: number) { this.m = 2 * this.m + x; } mixed() { return this.m; }`);
  expect(out).toMatch(/^A: no lattice was found.*Two calls of mix/s);
});

test.each([
  ['this.n = 0;', ['time, down < up', 'time, up < down'], '@order'],
  ['this.n = Math.max(0, this.n - 1);', [], '--tolerate 1'],
])(
  'an order that disables %s is not offered, and gets a warning',
  soak,
  async (body, orders, next) => {
    const members = `up() { this.n++; } down() { ${body} }`;
    const { out } = await lift(members);
    expect((out.match(/(?<=").*(?=":)/g) ?? []).toSorted()).toEqual(orders);
    expect(out).toContain(next);
    const chosen = await liftOrdered(members, 'down < up');
    expect(chosen.out.match(/\w+(?= never has an effect)/g)).toEqual(['down']);
  },
);

test.each([
  'inc() { if (this.n < 1000) this.n++; }',
  'inc() { this.n = Math.min(this.n + 3, 5_000_000_000); }',
  'inc() { this.n = (this.n + 1) % 86400; }',
  'left = 1000; use() { if (this.left > 0) this.left--; } rest() { return this.left; }',
  'full = false; inc() { if (++this.n >= 1000) this.full = true; } isFull() { return this.full; }',
])('a large constant does not keep %s from being lifted', soak, async (members) => {
  expect((await lift(members)).out).toMatch(/^A: lifted/);
});

test('a renamed channel is reported', soak, async () => {
  const method = 'gossip';
  const members = `${method}() { this.n++; }`;
  expect((await lift(members)).out).toContain(`${method} has the channels ${method}2`);
  const { renamed, ir } = JSON.parse((await lift(members, '--json')).out);
  expect(renamed).toEqual([{ method, channel: `${method}2` }]);
  expect(ir).toContain(`channel ${method}2(`);
});

test.each([
  ['f(s: string) { this.n = s.length; }', 'pass a length'],
  ['m: Record<string, number> = {};', 'use a `Map<K, V>`'],
  ['m: { [word: string]: number } = {};', 'use a `Map<K, V>`'],
  ['m = {}; f(s: string) { this.n = this.m[s]; }', 'use a `Map<K, V>`'],
])('the help for %s says to %s', async (members, help) => {
  expect(await lift(members)).toMatchObject({ status: 2, err: expect.stringContaining(help) });
});
