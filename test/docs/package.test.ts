/** The package has no repository to link to, so it must hold every page that it refers to. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { filesUnder, root } from '../support/files.ts';

let packed: readonly string[] = [];

beforeAll(() => {
  const argv = ['pack', '--dry-run', '--json', '--ignore-scripts', '--offline'];
  const [{ files }] = JSON.parse(execFileSync('npm', argv, { cwd: root, encoding: 'utf8' }));
  packed = files.map(({ path }: { path: string }) => path);
});

function linkedFiles(page: string): readonly string[] {
  const text = readFileSync(join(root, page), 'utf8');
  const targets = text.match(/(?<=\]\()[\w./-]+(?=[#)])/g) ?? [];
  return targets.map((target) => posix.join(posix.dirname(page), target));
}

test('every link and picture of a packed page leads to a packed file', () => {
  const pages = packed.filter((path) => path.endsWith('.md'));
  const links = pages.flatMap((page) => linkedFiles(page).map((target) => ({ page, target })));
  expect(links).toContainEqual({ page: 'README.md', target: 'docs/images/explorer.png' });
  expect(links.filter(({ target }) => !packed.includes(target))).toEqual([]);
});

test('all documents are packed, because diagnostics cite them', () => {
  expect(filesUnder('docs', ['.md']).filter((page) => !packed.includes(page))).toEqual([]);
});
