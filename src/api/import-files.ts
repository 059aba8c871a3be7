/** Reads imported files from the file system. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { err, ok } from '../base/result.ts';
import type { ImportReader } from '../syntax/link.ts';
import { shippedFolder } from './shipped-folder.ts';

/**
 * Returns a reader for the imports of the program at `file`. It looks beside that file and then
 * among the shipped protocols, so that a copy of a shipped protocol still finds its lemmas.
 */
export function importsBeside(file: string): ImportReader {
  return (path) => {
    const places = [resolve(dirname(file), path), resolve(shippedFolder, path)];
    const found = places.find((place) => attempt(() => statSync(place).isFile()));
    if (found === undefined) {
      const folder = resolve(dirname(file), dirname(path));
      const names = attempt(() => readdirSync(folder).sort()) ?? [];
      return err({ reason: 'there is no such file', siblings: names });
    }
    const text = attempt(() =>
      new TextDecoder('utf-8', { fatal: true }).decode(readFileSync(found)),
    );
    return text === undefined ? err({ reason: 'it is not readable UTF-8 text' }) : ok(text);
  };
}

function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
