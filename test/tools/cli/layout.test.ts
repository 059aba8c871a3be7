/** Layout in narrow terminals keeps all content within the width. */
import stringWidth from 'string-width';
import { expect, test } from 'vitest';
import { runCli } from '../../../src/tools/cli/run-cli.ts';
import { fitTable, foldTable } from '../../../src/tools/cli/terminal/layout.ts';
import { styleOf } from '../../../src/tools/cli/terminal/terminal.ts';

const rows = [
  ['req', 'client -> leader', 'may be lost', 'key (c, id)'],
  ['vote', 'helper -> leader', 'arrives', ''],
];

test('cells that do not fit continue below their row', () => {
  expect(foldTable(rows, 60)).toEqual([
    'req    client -> leader   may be lost   key (c, id)',
    'vote   helper -> leader   arrives',
  ]);
  expect(foldTable(rows, 30)).toEqual([
    'req    client -> leader',
    '    may be lost, key (c, id)',
    'vote   helper -> leader',
    '    arrives',
  ]);
});

test('cells below their row carry their column heading', () => {
  expect(foldTable(rows, 28, ['name', 'way', 'loss', 'key'])).toEqual([
    'name   way',
    'req    client -> leader',
    '    loss may be lost, key',
    '    key (c, id)',
    'vote   helper -> leader',
    '    loss arrives',
  ]);
});

test('required columns move closer together before the table overflows', () => {
  const [line = ''] = fitTable(rows, 35, { minColumns: 3 }).lines;
  expect(line).toBe('req   client -> leader  may be lost');
});

test.each([40, 80])(
  'help fits %i columns, except for usage lines and examples',
  async (columns) => {
    const lines: string[] = [];
    const stream = {
      write: (text: string) => lines.push(...text.split('\n')),
      style: styleOf(false),
      columns,
      isTerminal: true,
      unicode: true,
    };
    for (const command of ['optimize', 'bench', 'run', 'sim', 'trace', 'prove', 'verify']) {
      await runCli([command, '--help', '--all'], { out: stream, err: stream, clock: () => 0 });
    }
    const text = lines.filter((line) => !/^(Usage: | {2}optimize )/.test(line));
    expect(text.length).toBeGreaterThan(100);
    expect(text.filter((line) => stringWidth(line) > columns)).toEqual([]);
  },
);
