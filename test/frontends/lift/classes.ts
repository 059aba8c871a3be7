/** The classes that the tests lift, with their expected verdicts. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../support/files.ts';

export interface Case {
  readonly name: string;
  readonly text: string;
  readonly verdict: string;
}

export const shippedClasses: readonly Case[] = readdirSync(join(root, 'protocols/lift')).map(
  (name) => ({
    name,
    text: readFileSync(join(root, 'protocols/lift', name), 'utf8'),
    verdict: ['account.ts', 'queue.ts'].includes(name) ? 'impossible' : 'lifted',
  }),
);

/** In the file, each class follows a comment with its verdict. */
export const otherClasses: readonly Case[] = readFileSync(
  join(root, 'test/data/lift/classes.txt'),
  'utf8',
)
  .split(/^(?=\/\/ )/m)
  .map((text) => ({
    name: /class (\w+)/.exec(text)?.[1] ?? '',
    text,
    verdict: text.slice(3, text.indexOf('\n')),
  }));
