/** A package may cache in its own objects, but may not keep the state of a class. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { compiled, Instance, roleOf } from './support.ts';

test('a class validates with zod, and its own constants stay frozen', async () => {
  const zod = fileURLToPath(new URL('../../../node_modules/zod/index.js', import.meta.url));
  const role = await roleOf(`import { z } from ${JSON.stringify(zod)};
    const rules = { user: z.object({ name: z.string().min(2, 'too short') }), uses: 0 };
    export default class {
      name(user: unknown) { return z.string().trim().parse(rules.user.parse(user).name); }
      isLink(text: string) { return z.url().safeParse(text).success; }
      count(n: number) { const alias = rules; if (n === 1000) alias.uses++; }
    }`);
  const instance = new Instance(role);
  expect(instance.call('name', { user: { name: ' ann' } })).toBe('ann');
  expect(instance.call('name', { user: { name: 'a' } })).toEqual({
    threw: expect.stringContaining('too short'),
  });
  expect(instance.call('isLink', { text: 'https://example.com' })).toBe(true);
  expect(instance.call('count', { n: 1000 })).toEqual({ threw: expect.stringContaining('frozen') });
});

const body = '{ n = 0; put(n) { this.n = n; } }';

test.each([
  ['an ES module', `export class Cell ${body}`],
  ['CommonJS', `exports.__esModule = true; exports.Cell = class ${body}`],
])('an object from %s can be stored, but not shared', async (_, code) => {
  const files = {
    'node_modules/cell/index.js': code,
    'node_modules/cell/index.d.ts': 'export class Cell { n: number; put(n: number): void }',
  };
  const using = (cell: string) => `import { Cell } from 'cell'; const shared = new Cell();
    export default class { own = new Cell(); put(n: number) { ${cell}.put(n); } get() { return ${cell}.n; } }`;
  const instance = new Instance(await roleOf(using('this.own'), files));
  instance.call('put', { n: 5 });
  expect(instance.call('get')).toBe(5);
  expect(await compiled(using('shared'), files)).toMatchObject({
    error: [{ code: 'CL0004', message: expect.stringContaining('different effects') }],
  });
});

const packageOf = (code: string) => ({
  'node_modules/probe/index.js': code,
  'node_modules/probe/index.d.ts': 'export function probe(): unknown;',
});
const probing = (condition: string) =>
  `import { probe } from 'probe'; export default class { get(n: number) { return ${condition} && probe(); } }`;

test.each(['export const probe', 'exports.probe'])(
  'only a package may read the clock when it is loaded: %s',
  async (name) => {
    const files = packageOf(
      `const seen = [Date.now(), process.env.NODE_ENV]; ${name} = () => seen;`,
    );
    const instance = new Instance(await roleOf(probing('true'), files));
    expect(instance.call('get', { n: 1 })).toEqual([0, 'production']);
    const own = `${probing('began')} const began = Date.now();`;
    expect(await compiled(own, files)).toMatchObject({ error: [{ code: 'CL0005' }] });
  },
);

test('a package cannot hide that it misses a global', async () => {
  const files = packageOf(
    'export function probe() { try { return Buffer.of(); } catch { return false; } }',
  );
  const message = expect.stringContaining('Buffer is not defined');
  expect(await compiled(probing('true'), files)).toMatchObject({ error: [{ message }] });
  const instance = new Instance(await roleOf(probing('n === 1000'), files));
  expect(instance.call('get', { n: 1000 })).toEqual({ threw: message });
});
