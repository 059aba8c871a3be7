/** Names the code that a published figure comes from. */

import { execFileSync } from 'node:child_process';

const cwd = new URL('..', import.meta.url);

/** Returns the short hash of `HEAD`. It says so if the compiler or the programs differ from that. */
export function currentCommit(): string {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd, encoding: 'utf8' }).trim();
  const changes = git('status', '--porcelain', 'src', 'rules', 'protocols', 'cost-models');
  return git('rev-parse', '--short=8', 'HEAD') + (changes === '' ? '' : ' with changes');
}
