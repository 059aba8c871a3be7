/** Recursive folder creation. */

import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/**
 * Creates a folder and its missing ancestors, with the permissions `mode`. Throws the system error on
 * failure.
 *
 * `mkdirSync` with `recursive` is avoided because it hangs if an ancestor exists but allows no new
 * entries, as in `/proc`.
 */
export function makeFolder(folder: string, mode = 0o777): void {
  const missing: string[] = [];
  let path = resolve(folder);
  while (!existsSync(path) && dirname(path) !== path) {
    missing.push(path);
    path = dirname(path);
  }
  // The path is a file, so let `mkdirSync` throw EEXIST.
  if (missing.length === 0 && !statSync(path).isDirectory()) mkdirSync(path);
  for (const each of missing.reverse()) makeOne(each, mode);
}

/** Tolerates another process creating the folder first. */
function makeOne(folder: string, mode: number): void {
  try {
    mkdirSync(folder, mode);
  } catch (thrown) {
    if (!existsSync(folder)) throw thrown;
  }
}
