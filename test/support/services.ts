/** Loads the sequential services of `test/cases/services`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ImportReader } from '../../src/language/syntax/link.ts';
import { type Checked, loadProgram } from '../../src/language/syntax/load.ts';
import { root } from './files.ts';
import { readImport } from './protocols.ts';

export function servicePath(name: string): string {
  return join(root, 'test/cases/services', `${name}.ir`);
}

/** Loads a service, by default as `--tolerate 1` does. `read` supplies logs and templates. */
export function loadService(
  name: string,
  appended = 'replicate all tolerating 1',
  read: ImportReader = readImport,
): Checked {
  const text = `${readFileSync(servicePath(name), 'utf8')}\n${appended}\n`;
  const loaded = loadProgram({ name: `${name}.ir`, text }, { readImport: read });
  if (loaded.kind === 'ok') return loaded.value;
  throw new Error(loaded.error.map(({ message }) => `${name}: ${message}`).join('\n'));
}
