/**
 * The bundle in `dist` places modules in other files than their sources. These tests check that it
 * still finds its protocols, its solver and its child processes.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { blockOf } from '../../egraph/support/docs-page.ts';
import { root } from '../../support/files.ts';
import { integration, soak } from '../../support/tiers.ts';

const folder = mkdtempSync(join(tmpdir(), 'compart-'));

function built(...argv: readonly string[]): string {
  const command = join(root, 'dist/src/tools/cli/main.js');
  return execFileSync(process.execPath, [command, ...argv], {
    cwd: folder,
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

let report: string;

beforeAll(() => {
  execFileSync(process.execPath, ['scripts/finish-build.mjs'], { cwd: root });
  report = built('voting.ir', '--machines', '8');
});

test('the built command finds the shipped protocols and the solver', () => {
  expect(report).toContain('rewrites certified');
});

test('the built command verifies a plan in worker processes', soak, () => {
  expect(built('verify', 'latest', '--seeds', '4')).toContain('refines');
});

test('the built command emits a deployment whose bundle needs no packages', () => {
  const emit = ['emit', 'latest', '--format', 'kubernetes', '--out'];
  expect(built(...emit, 'deploy')).toMatch(/^\[ok\] deploy deploys \d nodes and 2 gateways/);
  const argv = [
    'compart/src/tools/cli/main.js',
    'node',
    'plan.json',
    '--name=none',
    '--peers=peers.json',
    '--folder=data',
  ];
  const cwd = join(folder, 'deploy/app');
  expect(() => execFileSync(process.execPath, argv, { cwd, stdio: 'pipe' })).toThrow('`none`');
  expect(() => built(...emit, 'deploy', '--target', '900M')).toThrow('at most');
  writeFileSync(join(folder, 'Dockerfile'), '');
  expect(() => built(...emit, '.')).toThrow('Dockerfile exists');
});

test('the built command runs a plan', soak, () => {
  const report = JSON.parse(built('run', 'latest', '--load', '4', '--for', '1', '--json'));
  expect(report.measured.load.answered).toBeGreaterThan(0);
});

test('the built command measures a plan against its original', integration, () => {
  const flags = ['--repeats', '1', '--warmup', '0', '--duration', '1'];
  const report = JSON.parse(built('bench', 'voting.ir', ...flags, '--json'));
  expect(report.ratio.capacity).toBeGreaterThan(0);
});

test.each([
  ['A worked example', 'example'],
  ['Extraction', 'sharing'],
])('the package runs the example "%s" of docs/reference/egraph.md', (section, name) => {
  const { code } = transformSync(blockOf(section, 'ts'), { loader: 'ts' });
  const input = `${code}\nprocess.stdout.write((await ${name}()).join('\\n'));`;
  const options = { cwd: root, input, encoding: 'utf8' } as const;
  expect(execFileSync(process.execPath, ['--input-type=module'], options)).toBe(
    blockOf(section, 'text'),
  );
});

test.each(['compart/client', './dist/src/client/index.js'])('%s is the client library', (path) => {
  const script = `process.stdout.write(Object.keys(await import('${path}')).join())`;
  const argv = ['--input-type=module', '--eval', script];
  const names = execFileSync(process.execPath, argv, { cwd: root, encoding: 'utf8' });
  expect(names).toBe('ClientError,connect,createClient');
});

test('dist/src/cli/main.js starts the command', () => {
  const argv = ['dist/src/cli/main.js', 'check', 'voting.ir'];
  const out = execFileSync(process.execPath, argv, { cwd: root, encoding: 'utf8' });
  expect(out).toBe(built('check', 'voting.ir'));
});
