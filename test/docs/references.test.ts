/** Documents and comments refer only to files, headings and decisions that exist. */

import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';
import { filesUnder, root } from '../support/files.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const sourceFolders = ['src', 'rules', 'cost-models', 'protocols', 'bench'];
const code = [
  '.ts',
  '.tsx',
  '.mjs',
  '.cjs',
  '.ir',
  '.rs',
  '.toml',
  '.go',
  '.py',
  '.lua',
  '.sh',
  '.css',
];

const documents = [
  ...['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'CHANGELOG.md'],
  ...['docs', ...sourceFolders].flatMap((folder) => filesUnder(folder, ['.md'])),
];
const sources = sourceFolders.flatMap((folder) => filesUnder(folder, code));
const testsAndScripts = [
  ...['.ci/run', '.ci/install-tools', 'vitest.config.ts'],
  ...['test', 'scripts'].flatMap((folder) => filesUnder(folder, [...code, '.md', '.patch'])),
];

/** The anchors that GitHub gives to the headings of a document. */
function anchorsOf(path: string): readonly string[] {
  return [...read(path).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

function exists(target: string): boolean {
  const [path = '', anchor] = target.split('#');
  return existsSync(join(root, path)) && (anchor === undefined || anchorsOf(path).includes(anchor));
}

/** Checks every match of `pattern` in the files, and returns the broken ones as `file: match`. */
function broken(
  files: readonly string[],
  pattern: RegExp,
  isValid: (found: string, file: string) => boolean,
): readonly string[] {
  const found = files.flatMap((file) =>
    [...read(file).matchAll(pattern)].map(([text]) => ({ file, text })),
  );
  expect(found.length).toBeGreaterThan(10);
  return found.filter(({ file, text }) => !isValid(text, file)).map((x) => `${x.file}: ${x.text}`);
}

test('links between documents resolve', () => {
  const link = /(?<=\]\()(?!https?:)[\w./#-]+(?=\))/g;
  const resolves = (target: string, file: string): boolean =>
    exists(target.startsWith('#') ? file + target : posix.join(posix.dirname(file), target));
  expect(broken(documents, link, resolves)).toEqual([]);
});

test('paths in documents and comments exist', () => {
  const path =
    /(?<![\w/.-])(?:src|rules|docs|test|bench|protocols)\/[\w./-]+\.(?:ts|mjs|md|ir|json)\b(?:#[\w-]+)?/g;
  // The worked example in CONTRIBUTING.md creates files. Its own test runs it.
  const files = [...documents, ...sources].filter((file) => file !== 'CONTRIBUTING.md');
  expect(broken(files, path, exists)).toEqual([]);
});

test('cited decision records exist', () => {
  const numbers = filesUnder('docs/adr', ['.md']).map((path) =>
    Number.parseInt(posix.basename(path), 10),
  );
  // A citation may list several numbers, and may continue on the next line of a comment.
  const citation = /\bADRs?[\s*/!#]+\d+(?:(?:,|,? and| to)[\s*/!#]+\d+)*/g;
  const isRecorded = (text: string): boolean =>
    [...text.matchAll(/\d+/g)].every(([number]) => numbers.includes(Number(number)));
  const files = [...documents, ...sources, ...testsAndScripts];
  expect(broken(files, citation, isRecorded)).toEqual([]);
});

test('an index lists every document', () => {
  const isListed = (page: string): boolean => {
    const folder = /^docs\/adr\/\d/.test(page) ? 'docs/adr' : 'docs';
    return read(`${folder}/README.md`).includes(`(${posix.relative(folder, page)})`);
  };
  const pages = filesUnder('docs', ['.md']).filter((page) => page !== 'docs/README.md');
  expect(pages.filter((page) => !isListed(page))).toEqual([]);
});
