/** Loads the sequential services of `test/cases/services`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { map } from '../../src/base/result.ts';
import type { Design } from '../../src/language/ir/design.ts';
import type { Keys } from '../../src/language/ir/partition-key.ts';
import type { ImportReader } from '../../src/language/syntax/link.ts';
import { type Checked, type Designed, withDesign } from '../../src/language/syntax/load.ts';
import { root } from './files.ts';
import { mutated } from './log-mutants.ts';
import { checkedOf, readImport } from './protocols.ts';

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
  return checkedOf({ name: `${name}.ir`, text }, { readImport: read });
}

/** The keys by which the bank of `accounts.ir` can be partitioned. */
export const accountKeys: Keys = {
  deposit: [2],
  withdraw: [2],
  balance: [0],
  before: [0],
  changed: [0],
};

/** The requests of `catalog.ir` that change no state. */
export const catalogReads: readonly string[] = ['quote', 'survey'];

/** Expands a program by a design, and throws if the design does not fit. */
export function designed(checked: Checked, design: Design): Designed {
  const found = withDesign(checked, design);
  if (found.kind === 'err') throw new Error(found.error);
  return found.value;
}

/** Returns a reader in which the only occurrence of `from` in a template is replaced. */
export function withTemplateChange(template: string, from: string, to: string): ImportReader {
  return (path) =>
    map(readImport(path), (text) =>
      path.endsWith(`std/${template}.ir`) ? mutated({ name: path, text }, [[from, to]]).text : text,
    );
}

/** Returns a declaration that replicates over the tutorial's log, with this many proposers. */
export function overTextbook(proposers: number): string {
  const textbook = readFileSync(join(root, 'protocols/tutorial/textbook.ir'), 'utf8');
  const log = textbook.replace('proposers = f + 1', `proposers = ${proposers}`);
  return `${log}\nreplicate all by textbook tolerating 1`;
}
