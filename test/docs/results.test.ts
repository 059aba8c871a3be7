/** The documents take their figures from `npm run results`, and its predictions are up to date. */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { defaultPlans, latestGain } from '../../bench/results/gains.ts';
import { plots } from '../../bench/results/plot.ts';
import { locate, sections } from '../../bench/results/sections.ts';
import { nodeModel } from '../../cost-models/index.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { filesUnder, root } from '../support/files.ts';
import { soakUnless } from '../support/tiers.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

// test/optimizer/experts/experts.test.ts checks the table `experts`.
for (const section of sections.filter(({ name }) => name !== 'experts')) {
  const tier = soakUnless(section.name !== 'others');
  test(`\`npm run results -- ${section.name}\` changes nothing`, tier, async () => {
    expect(locate(section).content).toBe(await section.compute());
  });
}

test.each(Object.entries(plots))('%s shows the recorded runs', (path, draw) => {
  expect(read(path)).toBe(draw());
});

test('a gain is the median and the range of the latest series, even if an earlier one was better', () => {
  const series = (command: string, ratios: readonly number[]) => ({
    command,
    commit: 'abc',
    machines: [1, 3] as const,
    predicted: 4,
    runs: ratios.map((ratio) => ({ ratio, verdict: 'faster' })),
  });
  const recorded = [series('a.ir', [8, 9]), series('a.ir', [6, 1, 2]), series('b.ir', [7])];
  expect(latestGain('a.ir', recorded)).toMatchObject({ median: 2, min: 1, max: 6 });
});

/** The default plans that differ from their originals, as the shipped cost model predicts them. */
const presentPlans = filesUnder('test/protocols/transcripts', ['.txt']).flatMap((path) => {
  const [, headline = ''] = read(path).split('\n');
  const [, gain, machines] =
    /([\d.]+)x predicted throughput on (\d+) machines/.exec(headline) ?? [];
  const command = `${basename(path, '.txt')}.ir`;
  return machines === undefined ? [] : [{ command, machines, predicted: Number(gain) }];
});

test('the page has every default plan that differs from its original, with its present size', () => {
  const present = presentPlans.map(({ command, machines }) => `${command} on ${machines}`);
  const shown = defaultPlans.map((command) => `${command} on ${latestGain(command).machines[1]}`);
  expect(shown.sort()).toEqual(present.sort());
});

// A series keeps the prediction of its own commit, which may come from an earlier model.
test('the tolerance covers the median error of the gains outside the fit', () => {
  const errors = presentPlans.map(({ command, predicted }) =>
    Math.abs(predicted / latestGain(command).median - 1),
  );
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
