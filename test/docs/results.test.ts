/** The documents take their figures from `npm run results`, and its predictions are up to date. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { locate, sections, withoutStamp } from '../../bench/results/tables.ts';
import { nodeModel } from '../../cost-models/index.ts';
import { defined } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { filesUnder, root } from '../support/files.ts';
import { soakUnless } from '../support/tiers.ts';

// test/optimizer/experts/experts.test.ts checks the table `experts`.
const quick = ['summary', 'paxos', 'repeated', 'published', 'operations'];
const slow = ['plans', 'others'];

for (const section of sections) {
  const isQuick = quick.includes(section.name);
  if (!isQuick && !slow.includes(section.name)) continue;
  test(`\`npm run results -- ${section.name}\` changes nothing`, soakUnless(isQuick), async () => {
    expect(withoutStamp(locate(section).content)).toBe(withoutStamp(await section.compute()));
  });
}

test('the tolerance covers the median error of the gains outside the fit', () => {
  const section = sections.find(({ name }) => name === 'measured');
  const cells = locate(defined(section, 'the table exists')).content.matchAll(/\| [+-]?(\d+)% \|/g);
  const errors = Array.from(cells, ([, percent]) => Number(percent) / 100);
  expect(errors.length).toBeGreaterThan(10);
  expect(nodeModel.tolerance).toBeGreaterThanOrEqual(median(errors));
});

const generatedSection = /<!-- results:(\w+) -->\n.*?\n<!-- end -->/gs;

/** The output of a command. Tests run these blocks. */
const consoleBlock = /^```console.*?^```$/gms;

/** A gain, a rate, a time with decimals, or the size of an e-graph. */
const figure = /\b\d+\.\d+(?:x\b| (?:µs|ms|s)\b)|\d k\/s|\d,\d{3} e-nodes/g;

function handCopiedFigures(text: string): readonly string[] {
  const prose = text.replace(generatedSection, '').replace(consoleBlock, '');
  return prose.match(figure) ?? [];
}

// A decision record keeps the evidence of its day.
const pages = [
  ...['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'CHANGELOG.md'],
  ...filesUnder('docs', ['.md']).filter((path) => !path.startsWith('docs/adr/')),
];

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

test('no page has a figure that was copied by hand', () => {
  const found = pages.flatMap((page) =>
    handCopiedFigures(read(page)).map((text) => `${page}: ${text}`),
  );
  expect(found).toEqual([]);
});

test('a figure is found in prose, but not in a generated section', () => {
  const prose = 'It gains 2.61x, at 82 k/s and 4.9 µs.';
  expect(handCopiedFigures(prose)).toHaveLength(3);
  expect(handCopiedFigures(`<!-- results:plans -->\n${prose}\n<!-- end -->`)).toEqual([]);
});

test('the script writes every section that is marked as generated', () => {
  const marked = pages.flatMap((page) =>
    [...read(page).matchAll(generatedSection)].map(([, name]) => `${page}: ${name}`),
  );
  const written = sections.map(({ document, name }) => `${document}: ${name}`);
  expect(marked.sort()).toEqual(written.sort());
});
