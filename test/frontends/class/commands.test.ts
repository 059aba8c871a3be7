/** The commands take a class wherever they take a program. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { format } from '../../../src/language/syntax/format.ts';
import { served } from '../../service/client/deployment.ts';
import { root } from '../../support/files.ts';
import { checkedOf } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from '../../tools/cli/support.ts';
import { roleOf } from './support.ts';

const bank = `export default class Client {
  amounts: number[] = [];
  init(id: number, note?: Map<string, 'a' | 1>) { if (this.amounts.push(id) > 2) throw new Error('full'); }
  history() { return this.amounts; }
}`;

beforeEach(() => {
  freshFolder();
  writeFileSync('bank.ts', bank);
});

test('the gateway serves the methods under their own names, with an instance per key', async () => {
  const { url, post } = await served('bank.ts');
  const key = 'a';
  for (const id of [0.5, 2])
    expect(await post('init', { key, id })).toEqual({ status: 200, result: null });
  expect(await post('init', { key, id: 3 })).toMatchObject({
    status: 422,
    error: { message: 'full' },
  });
  expect(await post('init', { key, id: '3' })).toMatchObject({ status: 400 });
  expect(await post('init', { id: 3 })).toMatchObject({ status: 400 });
  expect(await post('history', { key })).toMatchObject({ result: [0.5, 2] });
  expect(await post('history', { key: 'b' })).toMatchObject({ result: [] });
  const { paths } = JSON.parse(await (await fetch(`${url}/openapi.json`)).text());
  const { schema } = paths['/v1/init'].post.requestBody.content['application/json'];
  expect(schema.required).toEqual(['key', 'id']);
});

test('the typed client has the types of the methods', async () => {
  const { out } = await run('emit', 'bank.ts', '--format', 'client');
  expect(out).toContain('readonly history: {');
  expect(out).toMatch(
    /id: number; readonly note\?: .*ReadonlyArray<readonly \[string, ("a" \| 1|1 \| "a")\]>/,
  );
  expect(out).toContain('readonly output: { readonly result: ReadonlyArray<number> }');
});

test.each([
  ['CF0075', ['run', 'bank.ts', '--engine', 'dfir']],
  ['CF0075', ['emit', 'bank.ts', '--format', 'dfir', '--out', 'rust']],
  ['CF0076', ['fmt', 'bank.ts']],
])('%s refuses %j', async (code, argv) => {
  expect(await run(...argv)).toMatchObject({ status: 2, err: expect.stringContaining(code) });
});

test('formatting a generated role keeps its code and its methods', async () => {
  const role = await roleOf(bank);
  const formatted = format(role);
  const after = checkedOf({ ...role, text: formatted.kind === 'ok' ? formatted.value : '' });
  expect(after.program).toEqual(checkedOf(role).program);
  expect(Array.from(after.types.methods.values(), ({ name }) => name)).toEqual(['init', 'history']);
});

test('a partitioned plan needs no source, and gives a seat to one caller', soak, async () => {
  copyFileSync(join(root, 'test/cases/services/seats.ts'), 'seats.ts');
  const { out } = await runProcess(['seats.ts', '--tolerate', '1']);
  expect(out).toContain('6 groups by key on batched paxos');
  expect(out).toContain('2 of 2 rewrites certified');
  rmSync('seats.ts');
  const { post } = await served('latest');
  for (const key of ['a', 'b', 'c', 'd']) {
    const calls = Array.from({ length: 20 }, (_, n) =>
      post('book', { key, seat: 12, name: `${n}` }),
    );
    const results = (await Promise.all(calls)).map(({ result }) => result);
    expect(results.sort()).toEqual([...Array(19).fill(false), true]);
  }
});

test("the README's class answers the README's request", soak, async () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const [, text = '', body = ''] = /```typescript\n(.*?)```.*? -d '(.*?)'/s.exec(readme) ?? [];
  writeFileSync('seats.ts', text);
  const { post } = await served('seats.ts', '--tolerate', '1');
  expect(await post('book', JSON.parse(body))).toEqual({ status: 200, result: true });
});
