/** The server with Neovim as its client, and the packaged VS Code extension. */

import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { expect, test } from 'vitest';
import { VERSION } from '../../../src/language/plan/document.ts';
import { compiledPath } from '../../support/compiled.ts';
import { root } from '../../support/files.ts';
import { codeBlocks } from '../../support/markdown.ts';
import { integration } from '../../support/tiers.ts';
import { folderWith, project } from './support.ts';

test('Neovim uses every feature with the documented configuration', integration, () => {
  const folder = folderWith({
    ...project,
    'init.lua':
      codeBlocks('docs/reference/tools.md').find(({ info }) => info[0] === 'lua')?.text ?? '',
    compart: `#!/bin/sh\nexec "${process.execPath}" "${compiledPath('src/tools/cli/main.ts')}" "$@"\n`,
  });
  chmodSync(join(folder, 'compart'), 0o755);
  const { PATH } = process.env;
  const script = `luafile ${join(root, 'test/tools/lsp/neovim.lua')}`;
  const out = execFileSync(
    'nvim',
    ['--headless', '-n', '-i', 'NONE', '-u', 'init.lua', '-c', script],
    {
      cwd: folder,
      env: { ...process.env, PATH: `${folder}:${PATH}`, XDG_CACHE_HOME: folder },
      encoding: 'utf8',
      stdio: 'pipe',
    },
  );
  expect(JSON.parse(out)).toEqual({
    diagnostic: [6, 10, 'IR0209'],
    hover: expect.stringMatching(/relation seen\(id: int\).*persistent.*Monotone: yes/s),
    symbols: ['[Class] client', '[Class] server', '[Struct] seen', '[Event] ask', '[Event] done'],
    highlights: 1,
    references: [
      'param limit = 9',
      project['lemmas/main.ir'].trim(),
      expect.stringContaining('r.id < limit'),
    ],
    definition: ['common.ir', 2, 7],
    completions: ['from', 'id'],
  });
  for (const [path, text] of Object.entries(project)) {
    expect(readFileSync(join(folder, path), 'utf8')).toBe(text.replace('limit', 'most'));
  }
});

test('the VS Code extension packages, and its bundle loads', integration, () => {
  const folder = folderWith({});
  const archive = join(folder, 'compart.vsix');
  execFileSync('npm', ['run', 'package:vscode', '--', archive], { cwd: root, stdio: 'pipe' });
  execFileSync('python3', ['-m', 'zipfile', '-e', archive, folder]);
  const read = (path: string): string => readFileSync(join(folder, 'extension', path), 'utf8');
  const { main, version, contributes } = JSON.parse(read('package.json'));
  const named = [main, contributes.grammars[0].path, contributes.languages[0].configuration];
  const files = [...named.map((path) => join(path)), 'LICENSE.txt', 'package.json'];
  expect(readdirSync(join(folder, 'extension')).sort()).toEqual(files.sort());
  expect(version).toBe(VERSION);

  // Only the editor provides `vscode`. While it loads, the bundle just extends its classes.
  const editor = new Proxy({}, { get: () => class {} });
  const load = (name: string): unknown => {
    if (name !== 'vscode') expect(isBuiltin(name), name).toBe(true);
    return name === 'vscode' ? editor : createRequire(import.meta.url)(name);
  };
  const exports = {};
  compileFunction(read(main), ['exports', 'require'])(exports, load);
  expect(exports).toEqual({ activate: expect.any(Function), deactivate: expect.any(Function) });
});
