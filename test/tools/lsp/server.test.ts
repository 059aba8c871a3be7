/** The server as a process: positions, imported files, buffers and bad requests. */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { WorkspaceEdit } from 'vscode-languageserver';
import { compiledPath } from '../../support/compiled.ts';
import { type Client, startServer } from './client.ts';
import { folderWith, project } from './support.ts';

const other = 'import "../common.ir"\nrole client external\nrole s {\n  r(limit) :+ r(_)\n}\n';
const folder = folderWith({
  ...project,
  'more/other.ir': other,
  'more/broken.ir': 'import "other.ir"\nparam p = q',
});
const uri = (path: string): string => pathToFileURL(join(folder, path)).href;
const at = (line: number, character: number) => ({ line, character });
const [main, common, lemmas] = [uri('main.ir'), uri('common.ir'), uri('lemmas/main.ir')];

let client: Client;
beforeAll(async () => {
  client = await startServer(compiledPath('src/tools/cli/main.ts'), folder);
});
afterAll(async () => expect(await client.stop()).toBe(0));

test('a file of lemmas is checked within the program that imports it', async () => {
  expect(await client.open(lemmas, project['lemmas/main.ir'])).toEqual([]);
  expect(await client.request('definition', lemmas, at(0, 14))).toEqual([
    { uri: main, range: { start: at(5, 2), end: at(5, 6) } },
  ]);
});

test('a valid program does not depend on a broken file that imports it', async () => {
  await client.open(uri('more/other.ir'), other);
  const hover = await client.request('hover', uri('more/other.ir'), at(3, 2));
  expect(JSON.stringify(hover)).toContain('Monotone');
});

test('an import leads to its file', async () => {
  expect(await client.request('definition', main, at(0, 10))).toMatchObject([{ uri: common }]);
});

test('references and renaming cover all programs that import a declaration', async () => {
  const files = [main, common, lemmas, uri('more/other.ir')].sort();
  const places = (await client.request('references', lemmas, at(0, 32))) as { uri: string }[];
  expect(places.map((place) => place.uri).sort()).toEqual(files);
  const edit = await client.request('rename', lemmas, at(0, 32), { newName: 'most' });
  expect(Object.keys((edit as WorkspaceEdit).changes ?? {}).sort()).toEqual(files);
  await expect(client.request('rename', lemmas, at(0, 32), { newName: 'id' })).rejects.toThrow(
    'would change its meaning',
  );
});

test('an unsaved buffer causes errors in a closed file, until the buffer is closed', async () => {
  const broken = client.diagnostics(main);
  await client.open(common, project['common.ir'].replace('Request', 'Requests'));
  expect(await broken).toMatchObject([{ code: 'IR0202', range: { start: at(10, 15) } }]);
  const cleared = client.diagnostics(main);
  await client.connection.sendNotification('textDocument/didClose', {
    textDocument: { uri: common },
  });
  expect(await cleared).toEqual([]);
});

test('positions count UTF-16 units, with CRLF and a byte order mark, in a new buffer', async () => {
  const text = '\uFEFFrole a {\r\n  r("😀", x) :+ r(_, x)\r\n  init r("😀", 1)\r\n}\r\n';
  expect(await client.open('untitled:1', text)).toEqual([]);
  expect(await client.request('definition', 'untitled:1', at(1, 10))).toEqual([
    { uri: 'untitled:1', range: { start: at(1, 21), end: at(1, 22) } },
  ]);
  expect(await client.insert('untitled:1', at(2, 15), '?')).toMatchObject([
    { code: 'IR0001', severity: 1, range: { start: at(2, 15), end: at(2, 16) } },
  ]);
});

test('a name in a shipped file is not renamed', async () => {
  await client.open(uri('mine.ir'), 'import "voting.ir"\ninvariant i: leader(l) => l == l\n');
  await expect(
    client.request('rename', uri('mine.ir'), at(1, 14), { newName: 'boss' }),
  ).rejects.toThrow('voting.ir, which is part of compart');
});

test('an error in an imported file is also shown at the import', async () => {
  await client.open(uri('faulty.ir'), 'param = 1');
  const found = await client.open(uri('user.ir'), 'import "faulty.ir"\nrole a { timer t every 1 }');
  const message = expect.stringMatching(/^faulty.ir has an error/);
  expect(found).toContainEqual(
    expect.objectContaining({ message, range: { start: at(0, 7), end: at(0, 18) } }),
  );
});

test('missing and cyclic imports are reported, and bad requests do not stop the server', async () => {
  const codes = async (path: string, text: string) =>
    (await client.open(uri(path), text)).map(({ code }) => code);
  expect(await codes('a.ir', 'import "/dev/zero"\nimport "\\u0000"')).toEqual(['IR0217', 'IR0217']);
  expect(await codes('b.ir', 'import "b.ir"')).toEqual(['IR0218']);
  expect(await codes('c.ir', `param a = ${'('.repeat(100_000)}`)).toEqual(['IR0103']);
  await expect(client.connection.sendRequest('textDocument/hover', {})).rejects.toThrow();
  await client.connection.sendNotification('textDocument/didOpen', {});
  expect(await client.request('hover', uri('missing.ir'), at(99, -1))).toBeNull();
});
