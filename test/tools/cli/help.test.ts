/** The help texts, the version, and suggestions for misspelled arguments. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allFlags } from '../../../src/tools/cli/catalog/command.ts';
import { commands } from '../../../src/tools/cli/catalog/index.ts';
import { root } from '../../support/files.ts';
import { run } from './support.ts';

function expectSmallScreen(text: string): void {
  const lines = text.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
}

const listedIn = (text: string) => text.match(/(?<=^ {2})[a-z][a-z-]+(?= {2})/gm);

test('the help leads with the main job, and fits one screen', async () => {
  const { status, out, err } = await run('--help');
  expect({ status, err }).toEqual({ status: 0, err: '' });
  expectSmallScreen(out);
  expect(listedIn(out)).toEqual(['optimize', 'trace', 'bench', 'prove', 'verify', 'sim', 'run']);
  const omitted = commands.map(({ name }) => name).filter((name) => !out.includes(name));
  expect(omitted).toEqual(['node', 'host', 'gateway', 'controller', 'lsp']);
});

test('`help --all` lists every command and the exit statuses', async () => {
  const { out } = await run('help', '--all');
  expect(listedIn(out)).toEqual(commands.map(({ name }) => name));
  expect(out).toContain('Exit status:');
});

test.each(commands)(
  'the help of $name fits one screen, and --all has every flag',
  async (command) => {
    const { name } = command;
    const { status, out } = await run(name, '--help');
    expect(status).toBe(0);
    expectSmallScreen(out);
    expect(out).toContain('Examples:\n  optimize ');
    expect((await run('help', name)).out).toBe(out);
    const all = (await run('help', name, '--all')).out;
    const listed = all.match(/(?<=^ {2}(-\w, )?--)[\w-]+/gm) ?? [];
    expect(listed).toEqual(allFlags(command).map((flag) => flag.name));
    expect((await run(name, '--help', '--all')).out).toBe(all);
  },
);

test('--version prints the package version', async () => {
  expect(await run('--version')).toEqual({ status: 0, out: '0.1.0\n', err: '' });
});

test.each([
  [['optimise', 'voting.ir'], 'did you mean `optimize`?'],
  [['votin.ir', '--no-save'], 'did you mean `voting.ir`?'],
  [['voting.ir', '--csot', 'latency'], 'did you mean `--cost`?'],
  [['voting.ir', '--rules', 'decouple/functonal'], 'did you mean `decouple/functional`?'],
  [['voting.ir', '--cost', 'latencies'], 'did you mean `latency`?'],
  [['sim', 'voting.ir', '--faults', 'los'], 'did you mean `loss`?'],
  [['emit', 'plan.json', '--format', 'svgg'], 'did you mean `svg`?'],
] as const)('%j gets a suggestion', async (argv, suggestion) => {
  const { status, out, err } = await run(...argv);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(suggestion);
});

test('a missing command is a usage error', async () => {
  const { status, out, err } = await run();
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain('Usage: optimize');
});

test('no usage line repeats the name of the default command', async () => {
  for (const argv of [['--help'], ['help', 'optimize'], ['voting.ir', '--help']]) {
    const { out } = await run(...argv);
    expect(out).toMatch(/^Usage: optimize \[options\] <program>$/m);
    expect(out).not.toContain('optimize optimize');
  }
});

test('the help does not load the compiler', () => {
  const loaded = new Set(['src/tools/cli/main.ts']);
  for (const path of loaded) {
    const text = readFileSync(join(root, path), 'utf8');
    for (const [, target = ''] of text.matchAll(/^import (?!type )[^;]*? from '(\.[^']*)';/gm)) {
      loaded.add(join(path, '..', target));
    }
  }
  expect(loaded).toContain('src/tools/cli/catalog/main-job.ts');
  const compiler = /^(rules|src\/(language\/syntax|egraph|proof|optimizer|engine|service))\//;
  expect([...loaded].filter((path) => compiler.test(path))).toEqual([]);
});
