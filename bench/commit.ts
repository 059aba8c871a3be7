/** Names the code that a published figure comes from. */

import { execFileSync } from 'node:child_process';

const cwd = new URL('..', import.meta.url);

const measured = [
  'src',
  'rules',
  'protocols',
  'cost-models',
  'package-lock.json',
  'bench/results/matrix.ts',
];

/**
 * Returns the short hash of the last commit that changed the compiler, the programs or the cells, so a series can go
 * on after its first runs are committed. It says so if they differ from that commit.
 */
export function currentCommit(): string {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd, encoding: 'utf8' }).trim();
  const changes = git('status', '--porcelain', ...measured);
  const commit = git('log', '-1', '--abbrev=8', '--format=%h', '--', ...measured);
  return commit + (changes === '' ? '' : ' with changes');
}
