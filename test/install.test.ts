/** Packs the package, installs it in an empty folder, and uses it there as the documents say. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import type { PlanDocument } from '../src/language/plan/document.ts';
import { root } from './support/files.ts';
import { codeBlocks } from './support/markdown.ts';
import { integration } from './support/tiers.ts';

// Installing the dependencies needs the package registry.
describe('the installed package', integration, () => {
  const folder = mkdtempSync(join(tmpdir(), 'compart-install-'));
  const example =
    codeBlocks('docs/reference/library.md').find(({ info }) => info[0] === 'js')?.text ?? '';
  // npm passes its own settings to scripts, among them the location of this project.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_(package|config_local)/.test(name)),
  );
  const run = (command: string, argv: readonly string[], cwd = folder): string =>
    execFileSync(command, argv, { cwd, env, encoding: 'utf8', stdio: 'pipe' });

  beforeAll(() => {
    run('npm', ['pack', '--pack-destination', folder], root);
    const [tarball] = readdirSync(folder);
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
    run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', `./${tarball}`]);
  });

  test('optimizes Paxos', () => {
    const argv = ['paxos.ir', '--cost', 'throughput', '--out', 'plan.json'];
    expect(run('node_modules/.bin/optimize', argv)).toMatch(/^paxos\.ir: \d\.\d\dx predicted/);
    const json = run('node_modules/.bin/compart', ['emit', 'plan.json', '--format', 'json']);
    const { original, plan }: PlanDocument = JSON.parse(json);
    const readme = readFileSync(join(root, 'README.md'), 'utf8');
    expect(readme).toContain(`on ${plan.machines} machines (was ${original.machines})`);
  });

  test('runs the example of the library reference', () => {
    expect(example).toContain("from 'compart'");
    writeFileSync(join(folder, 'example.js'), example);
    const out = run(process.execPath, ['example.js']);
    expect(out).toContain("[ 'client', 'leader', 'participant' ]");
    expect(out).toMatch(/'partition\/co-hashing on leader\w+'/);
    expect(out).toMatch(/^4 to \d machines$/m);
    expect(out).toMatch(/^no-violation-found$/m);
  });

  test('has type declarations that accept the example', () => {
    writeFileSync(join(folder, 'typed.ts'), example);
    const compiler = join(root, 'node_modules/typescript/bin/tsc');
    const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
    const flags = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', ...types];
    expect(run(process.execPath, [compiler, ...flags, 'typed.ts'])).toBe('');
  });
});
