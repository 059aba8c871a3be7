/** Runs the commands of the README and the guides, and compares the output that they show. */

import { appendFileSync, copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../support/files.ts';
import { mutated } from '../support/log-mutants.ts';
import { codeBlocks, missingLines, shownCommands } from '../support/markdown.ts';
import { soak } from '../support/tiers.ts';
import { freshFolder, runProcess } from '../tools/cli/support.ts';

/**
 * Follows a document from top to bottom in an empty folder, and returns the commands that it ran.
 * A block `ir FILE` or `ts FILE` writes that file, and `append` extends it. The commands of a block
 * `console` must succeed, and those of `console exit=N` must end with status N. A block `diff FILE`
 * replaces one line. The folder starts with copies of the `given` files.
 */
async function follow(path: string, given: readonly string[] = []): Promise<readonly string[]> {
  freshFolder();
  for (const file of given) copyFileSync(join(root, file), basename(file));
  const commands: string[] = [];
  for (const block of codeBlocks(path)) {
    const [language, argument, mode] = block.info;
    if ((language === 'ir' || language === 'ts') && argument !== undefined) {
      if (mode === 'append') appendFileSync(argument, `\n${block.text}`);
      else writeFileSync(argument, block.text);
    }
    if (language === 'diff' && argument !== undefined) {
      const [from = '', to = ''] = block.text.split('\n').map((line) => line.slice(1));
      const source = { name: argument, text: readFileSync(argument, 'utf8') };
      writeFileSync(argument, mutated(source, [[from, to]]).text);
    }
    if (language !== 'console') continue;
    for (const { argv, lines } of shownCommands(block)) {
      const { status, out, err } = await runProcess(argv);
      const context = `optimize ${argv.join(' ')}\n${err}${out}`;
      expect(status, context).toBe(Number(argument?.replace('exit=', '') ?? 0));
      expect(missingLines(lines, err + out), context).toEqual([]);
      commands.push(argv[0] ?? '');
    }
  }
  return commands;
}

test('the tutorial works as written', soak, async () => {
  expect(await follow('docs/tutorial.md', [textbook])).toHaveLength(6);
});

test('the guide to protocols works as written', soak, async () => {
  expect(await follow('docs/guides/optimize-a-protocol.md')).toEqual(
    expect.arrayContaining(['check', 'sim', 'board.ir', 'trace', 'prove', 'verify', 'run']),
  );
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

const textbook = 'protocols/tutorial/textbook.ir';

test('the guide to logs shows real reports', soak, async () => {
  expect(await follow('docs/guides/write-a-log.md', [textbook])).toEqual([
    'verify',
    'sim',
    'verify',
  ]);
});

test('the guide to logs quotes the shipped example', () => {
  const shipped = readFileSync(join(root, textbook), 'utf8');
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
