/** Runs the built command line, as the scripts that record measurements do. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const main: string = fileURLToPath(
  new URL('../dist/src/tools/cli/main.js', import.meta.url),
);

/** Returns the document that `optimize ARGS --json` prints. Throws if the command fails. */
export function runOptimize<Document>(cwd: string, ...args: readonly string[]): Document {
  const options = { cwd, stdio: 'pipe', maxBuffer: 1 << 28 } as const;
  return JSON.parse(execFileSync(process.execPath, [main, ...args, '--json'], options).toString());
}

/** Lends `use` an empty folder, so that a run neither finds nor leaves a saved plan. */
export function inEmptyFolder<T>(use: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'compart-'));
  try {
    return use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
