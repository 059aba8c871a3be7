/** Recursive folder creation and its errors. */

import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeFolder } from '../../../src/service/runtime/make-folder.ts';

const here = mkdtempSync(join(tmpdir(), 'compart-'));

test('creates missing ancestors and accepts an existing folder', () => {
  const folder = join(here, 'a', 'b', 'c');
  makeFolder(folder);
  makeFolder(folder);
  expect(existsSync(folder)).toBe(true);
});

test('throws if a file is in the way', () => {
  const file = join(here, 'file');
  writeFileSync(file, '');
  expect(() => makeFolder(file)).toThrow(/EEXIST/);
  expect(() => makeFolder(join(file, 'in-it'))).toThrow(/ENOTDIR/);
});

test.runIf(process.platform === 'linux')(
  'throws instead of hanging where nothing can be created',
  () => {
    expect(() => makeFolder('/proc/nothing/here')).toThrow(/ENOENT|EACCES|EPERM/);
  },
);
