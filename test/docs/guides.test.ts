/** Runs the commands of the README and the guides, and compares the output that they show. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../support/files.ts';
import { codeBlocks, missingLines, shownCommands } from '../support/markdown.ts';
import { soak } from '../support/tiers.ts';
import { follow } from './follow.ts';

test('the guide to optimizing a protocol works as written', soak, async () => {
  const commands = await follow('docs/guides/optimize-a-protocol.md');
  expect(commands).toEqual(['check', 'sim', 'board.ir', 'board.ir', 'verify', 'bench']);
});

test('the guide to Compartmentalized Paxos works as written', soak, async () => {
  const commands = await follow('docs/guides/compartmentalized-paxos.md');
  expect(commands).toEqual(['paxos.ir', 'trace', 'sim', 'bench', 'paxos.ir']);
});

test('the README shows the output in the transcript of Paxos', () => {
  const blocks = codeBlocks('README.md').filter(({ info }) => info[0] === 'console');
  const shown = blocks.flatMap(shownCommands);
  const transcript = readFileSync(join(root, 'test/protocols/transcripts/paxos.txt'), 'utf8');
  const [, report = ''] = transcript.split(/^\$ .*$/m);
  expect(shown.map(({ argv }) => argv)).toEqual([['paxos.ir']]);
  expect(shown.flatMap(({ lines }) => missingLines(lines, report))).toEqual([]);
});

test('the explanation of scaling shows a real report', soak, async () => {
  expect(await follow('docs/explanations/scaling.md')).toEqual(['shop.ir']);
});

test('the guide to lattices shows real reports', soak, async () => {
  const commands = await follow('docs/guides/avoid-coordination.md');
  expect(commands).toEqual(['analyze', 'analyze', 'sim', 'kvs-lww-hot.ir', 'lift', 'lift', 'sim']);
});

test('the guide to the tools shows real explanations', soak, async () => {
  expect(await follow('docs/reference/tools.md')).toEqual(['sim', 'sim']);
});

test('the guide to logs works as written', soak, async () => {
  expect(await follow('docs/guides/write-a-log.md')).toEqual(['verify', 'sim', 'verify', 'prove']);
});

test('the guide to logs quotes the shipped example', () => {
  const shipped = readFileSync(join(root, 'protocols/tutorial/textbook.ir'), 'utf8');
  const excerpts = codeBlocks('docs/guides/write-a-log.md').filter(
    ({ info }) => info.join() === 'ir',
  );
  expect(excerpts).not.toEqual([]);
  for (const { text } of excerpts) expect(missingLines(text.split('\n'), shipped)).toEqual([]);
});

test('the guide to lattices quotes the shipped examples', () => {
  const folder = join(root, 'protocols/calm');
  const shipped = readdirSync(folder)
    .sort()
    .map((name) => readFileSync(join(folder, name), 'utf8'))
    .join('');
  const excerpts = codeBlocks('docs/guides/avoid-coordination.md').filter(
    ({ info }) => info.join() === 'ir',
  );
  expect(excerpts).not.toEqual([]);
  for (const { text } of excerpts) expect(missingLines(text.split('\n'), shipped)).toEqual([]);
});

test('a shown line must be printed, in order', () => {
  expect(missingLines(['a ... z', '...', 'b'], 'a  to z\nskipped\nb')).toEqual([]);
  expect(missingLines(['b', 'a', 'c'], 'a\nb')).toEqual(['a', 'c']);
});
