/** The help texts, the version, and suggestions for misspelled arguments. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../support/files.ts';
import { run } from './support.ts';

const commands = [
  'optimize',
  'trace',
  'emit',
  'run',
  'check',
  'fmt',
  'lsp',
  'analyze',
  'prove',
  'verify',
  'sim',
  'explore',
  'check-history',
  'import',
];

test('the help lists exactly the available commands and fits one screen', async () => {
  const { status, out, err } = await run('--help');
  expect({ status, err }).toEqual({ status: 0, err: '' });
  expect(out.trimEnd().split('\n').length).toBeLessThanOrEqual(40);
  for (const command of commands) expect(out).toMatch(new RegExp(`^  ${command}\\b`, 'm'));
});

test.each(commands)('the help of %s has examples and the exit statuses', async (command) => {
  const { status, out } = await run(command, '--help');
  expect(status).toBe(0);
  // The default command is called without its name.
  const example = command === 'optimize' ? '\n  optimize ' : `\n  optimize ${command} `;
  expect(out.split(example).length).toBeGreaterThanOrEqual(3);
  expect(out).toContain('Exit status: 0 yes, 1 the answer is no');
  expect((await run('help', command)).out).toBe(out);
});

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
  expect(loaded).toContain('src/tools/cli/commands/bench/options.ts');
  const compiler = /^(rules|src\/(syntax|analysis|egraph|smt|rewrite|extract|sim|verify))\//;
  expect([...loaded].filter((path) => compiler.test(path))).toEqual([]);
});
