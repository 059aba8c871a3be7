/** A class that cannot be served gets a diagnostic at the place in its TypeScript. */
import { expect, test } from 'vitest';
import { compiled } from './support.ts';

const withMembers = (members: string, before = ''): string =>
  `${before}\nexport default class A { get() { return 1; } ${members} }`;

const counter = 'const next = (() => { let n = 0; return () => ++n; })();';

test.each([
  ['CL0001', ['n'], withMembers('n: number = "1";')],
  ['CL0001', ["'./gone'"], withMembers('', "import { a } from './gone';")],
  ['CL0002', ['A'], 'export class A { get() {} }'],
  ['CL0002', [''], ''],
  ['CL0002', ['A'], 'class A { get() {} } export default new A();'],
  ['CL0002', ['A'], 'export default class A { private get() {} }'],
  ['CL0002', ['n: number'], withMembers('constructor(n: number) {}')],
  ['CL0002', ['A'], withMembers('', "import { setAlarm } from 'compart/class';")],
  [
    'CL0003',
    ['f', '#w', 'b: B', 'symbol'],
    withMembers(
      'f = () => 1; #w = [{ w: new WeakMap() }]; m(b: B): symbol { return Symbol(); }',
      'class B {}',
    ),
  ],
  [
    'CL0004',
    ["'node:fs'", 'fetch'],
    withMembers('m() { fetch(""); }', "import fs from 'node:fs';"),
  ],
  [
    'CL0004',
    ['async', 'n++', 'A.all.push', 'globalThis', 'seen.a = 1'],
    withMembers(
      'static all = [0]; async m() { n++; A.all.push(1); note(); return globalThis; }',
      'let n = 0; const seen = { a: 0 }; seen.a = 2; function note() { seen.a = 1; }',
    ),
  ],
  ['CL0004', ['m'], withMembers('all = none; m() { this.all.push(1); }', 'const none = [0];')],
  ['CL0003', ['u'], withMembers('u?: URL;')],
  [
    'CL0004',
    ['A.lastIndex++'],
    withMembers(
      'static lastIndex = 0; m() { word.lastIndex = 0; A.lastIndex++; }',
      'const word = /a/g;',
    ),
  ],
  ['CL0002', ['A'], 'export default abstract class A { abstract get(): void }'],
  ['CL0004', ['m'], withMembers('m() { return next(); }', counter)],
  ['CL0005', ['A'], withMembers('m() { return began; }', 'const began = Date.now();')],
  ['CL0005', ['A'], withMembers('constructor() { for (;;); }')],
  ['CL0004', ['async'], withMembers('', 'export async function upgrade() {}')],
  ['CL0004', ['n++'], withMembers('', 'let n = 0; export function upgrade() { n++; }')],
  ['CL0005', ['workload'], withMembers('', 'export function workload() {}')],
  [
    'CL0005',
    ['workload'],
    withMembers('m(n: number) {}', 'export function workload(a: A) { a.m(a.get()); }'),
  ],
])('%s at %j', async (code, places, text) => {
  const result = await compiled(text);
  const found = result.kind === 'ok' ? [] : result.error;
  const marked = found.map((each) => [each.code, text.slice(each.span?.start, each.span?.end)]);
  expect(marked).toEqual(places.map((place) => [code, place]));
});

test('a problem in an imported file is reported there, if the class reaches it', async () => {
  const other = 'let n = 0; export const next = () => ++n; export async function unused() {}';
  const text = withMembers('m() { return next(); }', "import { next } from './other.ts';");
  expect(await compiled(text, { 'other.ts': other })).toMatchObject({
    error: [{ source: { name: 'other.ts' }, span: { start: other.indexOf('++n') } }],
  });
});
