/** `check-history`: its verdict, its exit status, and its errors for malformed lines. */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { freshFolder, run } from './support.ts';

function recorded(...events: readonly (readonly [string, string, string, unknown])[]): string {
  return events
    .map(([process, type, operation, value]) =>
      JSON.stringify({ process, type, operation, key: 'x', value }),
    )
    .join('\n');
}

const written = [
  ['a', 'invoke', 'write', 1],
  ['a', 'ok', 'write', 1],
  ['b', 'invoke', 'cas', [1, 2]],
  ['b', 'ok', 'cas', [1, 2]],
  ['c', 'invoke', 'read', null],
] as const;

test('a linearizable history passes, and a violation names the operation that cannot be ordered', async () => {
  freshFolder();
  writeFileSync('good.jsonl', recorded(...written, ['c', 'ok', 'read', 2]));
  const good = await run('check-history', 'good.jsonl');
  expect(good).toEqual({
    status: 0,
    out: 'good.jsonl: linearizable: 3 operations on 1 key\n',
    err: '',
  });
  writeFileSync('bad.jsonl', recorded(...written, ['c', 'ok', 'read', 1]));
  const bad = await run('check-history', 'bad.jsonl');
  expect(bad.status).toBe(1);
  expect(bad.out).toContain('process b sets 1 to 2 (lines 3, 4)');
  expect(bad.out).toContain('operation that cannot follow it\n    process c reads 1 (lines 5, 6)');
  const json = await run('check-history', 'bad.jsonl', '--json');
  expect(JSON.parse(json.out)).toMatchObject({
    schema: 'compart/history-verdict@1',
    verdict: 'violated',
    operations: 3,
    stuck: { process: 'c', line: 5, answerLine: 6 },
  });
});

test('a low work limit gives unknown, and a malformed line is reported by number', async () => {
  freshFolder();
  writeFileSync('good.jsonl', recorded(...written, ['c', 'ok', 'read', 2]));
  expect((await run('check-history', 'good.jsonl', '--states', '1')).status).toBe(3);
  writeFileSync('torn.jsonl', `${recorded(...written)}\n{"process":`);
  const torn = await run('check-history', 'torn.jsonl', '--json');
  expect(torn.status).toBe(2);
  expect(torn.err).toContain('line 6: not a JSON object');
  expect((await run('check-history', 'none.jsonl')).status).toBe(2);
  writeFileSync('empty.edn', '');
  const empty = await run('check-history', 'empty.edn');
  expect(empty).toMatchObject({ status: 2, err: expect.stringContaining('no client operation') });
});

test.each([
  ['big-integers', 1, 'process b reads 1766700000000000001 (lines 5, 6)'],
  ['cas-timed-out', 0, 'linearizable: 3 operations'],
  ['fault-injector-lines', 0, 'linearizable: 1 operation'],
  ['object-field-order', 0, 'linearizable: 2 operations'],
])('the history %s has exit status %i', async (name, status, text) => {
  const file = fileURLToPath(
    new URL(`../../cases/histories/history-${name}.jsonl`, import.meta.url),
  );
  expect(await run('check-history', file)).toMatchObject({
    status,
    out: expect.stringContaining(text),
  });
});

test('--initial sets the first value, and JSON output keeps large numbers exact', async () => {
  freshFolder();
  writeFileSync('h.log', '0 :invoke :read [:k nil]\n0 :ok :read [:k 9007199254740993]\n');
  const check = (...flags: readonly string[]) => run('check-history', 'h.log', ...flags);
  expect(JSON.parse((await check('--json')).out)).toMatchObject({
    verdict: 'violated',
    format: 'log',
    model: 'register',
    stuck: { key: ':k', value: '9007199254740993' },
  });
  expect((await check()).out).toContain('give it with --initial');
  expect((await check('--initial', '9007199254740993')).status).toBe(0);
  expect((await check('--initial', '[1')).status).toBe(2);
});

test('times that step back a little get a warning, and the order of the lines counts', async () => {
  freshFolder();
  // By its time, the read would begin before the write ends, and could return nil.
  const events = (read: number | null) => [
    { process: 0, type: 'invoke', f: 'write', value: 1, time: 1000 },
    { process: 0, type: 'ok', f: 'write', value: 1, time: 2000 },
    { process: 1, type: 'invoke', f: 'read', value: null, time: 1990 },
    { process: 1, type: 'ok', f: 'read', value: read, time: 3000 },
  ];
  for (const [read, status] of [
    [1, 0],
    [null, 1],
  ] as const) {
    const lines = events(read).map((event) => JSON.stringify(event));
    const edn = lines.join('\n').replace(/"(\w+)":/g, ':$1 ');
    for (const text of [
      lines.join('\n'),
      `[${lines.join(',\n')}]`,
      edn.replaceAll('null', 'nil'),
    ]) {
      writeFileSync('h', text);
      expect(await run('check-history', 'h', '--json')).toMatchObject({
        status,
        err: 'warning: the time steps back at line 3 of h; the order of the lines counts, not their times\n',
      });
    }
  }
});
