/** The documents use only commands and flags that exist. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allFlags } from '../../src/tools/cli/catalog/command.ts';
import { commandNamed } from '../../src/tools/cli/catalog/index.ts';
import { filesUnder, root } from '../support/files.ts';

/** Returns what follows `optimize` in code, and inline code such as `sim --seed 1`. */
function commandLines(page: string): readonly string[] {
  const fenced = /^ *```[\s\S]*?^ *```/gm;
  const blocks = (page.match(fenced) ?? []).map((block) => block.replaceAll('\\\n', ' '));
  const spans = (page.replace(fenced, '').match(/`[^`]+`/g) ?? []).map((span) =>
    span.slice(1, -1).replace(/\s+/g, ' '),
  );
  const call = /(?<=(?:^|npx |[$|;&] |\$\(| {2})optimize )[^\n|;&#)`]+/gm;
  return [
    ...[...blocks, ...spans].flatMap((code) => code.match(call) ?? []),
    // `node` is also the executable of Node.js.
    ...spans.filter((span) => commandNamed(span.split(' ')[0]) && !/^(node|optimize) /.test(span)),
  ];
}

function unknownWords(line: string): readonly string[] {
  const [first = ''] = line.split(' ');
  if (first === 'help') return [];
  const command = commandNamed(/^[a-z][a-z-]*$/.test(first) ? first : 'optimize');
  if (command === undefined) return [first];
  const general = line.includes('--help') ? ['help', 'all'] : ['version'];
  const known = [...general, ...allFlags(command).map(({ name }) => name)];
  const used = line.match(/(?<=(?:^|[ [])--)[\w-]+/g) ?? [];
  return [
    ...used.filter((name) => !known.includes(name)),
    ...(line.match(/--target [a-z]+/) ?? []),
  ];
}

test('a wrong command or flag is found', () => {
  const page =
    '`optimize simulate a.ir` or `sim --svg a`\n```sh\nnpx optimize a.ir \\\n --http 1\n```';
  expect(commandLines(page).flatMap(unknownWords)).toEqual(['http', 'simulate', 'svg']);
});

test('every command line in the documents uses existing commands and flags', () => {
  const pages = filesUnder('docs', ['.md']).filter((path) => !path.startsWith('docs/adr/'));
  const lines = ['README.md', ...pages].flatMap((path) =>
    commandLines(readFileSync(join(root, path), 'utf8')).map((line) => ({ path, line })),
  );
  expect(lines.length).toBeGreaterThan(100);
  const problems = lines.flatMap(({ path, line }) =>
    unknownWords(line).map((word) => `${path}: ${word} in ${line}`),
  );
  expect(problems).toEqual([]);
});
