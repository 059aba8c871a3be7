/** Tests that the examples and the API index of docs/reference/egraph.md match the code. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sharing } from './extract/support/docs-example.ts';
import { example } from './support/docs-example.ts';
import { blockOf, exampleIn, page } from './support/docs-page.ts';

test.each<readonly [string, string, () => readonly string[]]>([
  ['A worked example', 'support/docs-example.ts', example],
  ['Extraction', 'extract/support/docs-example.ts', sharing],
])(
  'the example in "%s" equals its source file and prints the documented output',
  (section, file, run) => {
    expect(blockOf(section, 'ts')).toBe(exampleIn(file));
    expect(run()).toEqual(blockOf(section, 'text').split('\n'));
  },
);

test('the API index names only files and exports that exist', () => {
  const rows = [...page.matchAll(/^\| [^|]+ \| (`[^|]+\.ts`[^|]*) \| ([^|]+) \|$/gm)];
  expect(rows.length).toBe(8);
  for (const [, files = '', names = ''] of rows) {
    const text = [...files.matchAll(/`([^`]+)`/g)]
      .map(([, file]) => readFileSync(new URL(`../../src/egraph/${file}`, import.meta.url), 'utf8'))
      .join('');
    for (const [, name = ''] of names.matchAll(/`([^`]+)`/g)) expect(text).toContain(` ${name}`);
  }
});
