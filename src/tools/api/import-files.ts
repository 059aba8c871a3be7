/** Reads imported files from the file system. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { err, ok } from '../../base/result.ts';
import type { ImportReader } from '../../language/syntax/link.ts';
import { shippedFolders } from './shipped-folder.ts';

/**
 * Returns a reader for the imports of the program at `file`. It looks beside that file and then
 * among the shipped protocols, so that a copy of a shipped protocol still finds its lemmas.
 */
export function importsBeside(file: string): ImportReader {
  return (path) => {
    const found = importPlaces(file, path).find(isFile);
    if (found === undefined) {
      const folder = resolve(dirname(file), dirname(path));
      const names = attempt(() => readdirSync(folder).sort()) ?? [];
      return err({ reason: 'there is no such file', siblings: names });
    }
    const text = readText(found);
    return text === undefined ? err({ reason: 'it is not readable UTF-8 text' }) : ok(text);
  };
}

/** Returns the absolute paths at which an import of the program at `file` is looked up, in order. */
export function importPlaces(file: string, path: string): readonly [string, ...string[]] {
  return [resolve(dirname(file), path), ...shippedFolders.map((folder) => resolve(folder, path))];
}

/** Returns the text of a regular file, or undefined if it is missing or not UTF-8. */
export function readText(path: string): string | undefined {
  if (!isFile(path)) return undefined;
  return attempt(() => new TextDecoder('utf-8', { fatal: true }).decode(readFileSync(path)));
}

function isFile(path: string): boolean {
  return attempt(() => statSync(path).isFile()) === true;
}

/** Returns the result of a file system call, or undefined if it fails. */
export function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** Reads the shipped logs and templates. */
export const readShipped: ImportReader = (path) => importsBeside(`${shippedFolders[0]}/.ir`)(path);
