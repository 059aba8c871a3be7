/**
 * Creates the temporary folder and the compiled sources of a test run, and removes them after it.
 */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { compiledVariable, compileSources } from '../support/compiled.ts';
import { toolsFolder } from '../support/tools.ts';

const prefix = 'compart-tests-';

/** Points `tmpdir()` of every test at one folder, so that no test leaves files behind. */
export function setup(): () => void {
  // Mutation tests start a nested run. It keeps the outer run's folder, because a nested folder
  // would exceed the length limit of Unix socket paths.
  const isNested = tmpdir().includes(prefix);
  const temporary = isNested ? tmpdir() : realpathSync(mkdtempSync(join(tmpdir(), prefix)));
  const { PATH } = process.env;
  Object.assign(process.env, {
    TMPDIR: temporary,
    PATH: [PATH, join(toolsFolder, 'bin')].join(delimiter),
  });
  const compiled = compileSources();
  process.env[compiledVariable] = compiled;
  // A process that was killed may still be writing, hence the retries.
  return () =>
    rmSync(isNested ? compiled : temporary, { recursive: true, force: true, maxRetries: 5 });
}
