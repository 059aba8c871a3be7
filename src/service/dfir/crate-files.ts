/**
 * Reads the hand-written crates and the lock file, which every project contains.
 *
 * This module must stay three folders below the package root, at the depth of the bundled chunks in
 * `dist/src/shared/chunks`, so that the relative path is valid in both layouts.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../service/dfir/crates', import.meta.url));

/** Returns the files of all crates, by their paths from the folder that holds them. */
export function crateFiles(): ReadonlyMap<string, string> {
  const paths = ['flow', 'host', 'macro'].flatMap((crate) => {
    const sources = readdirSync(join(folder, crate, 'src'), { recursive: true, encoding: 'utf8' });
    const modules = sources.filter((path) => path.endsWith('.rs')).sort();
    return [
      `${crate}/Cargo.toml`,
      ...modules.map((path) => `${crate}/src/${path.replaceAll(sep, '/')}`),
    ];
  });
  return new Map(paths.map((path) => [path, readFileSync(join(folder, path), 'utf8')]));
}

/** Returns `Cargo.lock`. It is the same for all programs. */
export function lockFile(): string {
  return readFileSync(join(folder, 'Cargo.lock'), 'utf8');
}
