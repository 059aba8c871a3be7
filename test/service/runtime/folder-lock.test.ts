/** The lock of a folder, against dead holders and simultaneous starts. */

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { lockFolder, lockHolder } from '../../../src/service/runtime/folder-lock.ts';

vi.mock('node:fs', { spy: true });

const temporaryFolder = (): string => fs.mkdtempSync(join(tmpdir(), 'compart-lock-'));

test('a folder has one holder at a time', () => {
  const folder = temporaryFolder();
  const unlock = lockFolder(folder);
  expect(() => lockFolder(folder)).toThrow(`in use by process ${process.pid}`);
  expect(lockHolder(folder)).toBe(process.pid);
  unlock();
  expect(lockHolder(folder)).toBeNull();
});

test('the lock of an earlier process with the same id is taken over', () => {
  const folder = temporaryFolder();
  fs.writeFileSync(join(folder, `lock-${process.pid}-1`), '');
  lockFolder(folder)();
  expect(fs.readdirSync(folder)).toEqual([]);
});

test('a process that locks the folder just after the check is noticed', () => {
  const folder = temporaryFolder();
  const stat = fs.readFileSync(`/proc/${process.ppid}/stat`, 'utf8');
  const rival = `lock-${process.ppid}-${stat.slice(stat.lastIndexOf(')')).split(' ')[20]}`;
  vi.mocked(fs.readdirSync).mockImplementationOnce(() => {
    fs.writeFileSync(join(folder, rival), '');
    return [];
  });
  expect(() => lockFolder(folder)).toThrow(`in use by process ${process.ppid}`);
  expect(fs.readdirSync(folder)).toEqual([rival]);
});
