/**
 * A program and the files that it imports, as one text. The main file comes first. Each
 * other file follows a line `// #file PATH`, with a path that is relative to the main file's
 * folder.
 */

import { posix } from 'node:path';
import { at } from './assert.ts';
import { memoized } from './memoized.ts';
import { type LineIndex, lineIndex, type Source, type Span } from './source.ts';

/** The range of one file in a linked text. The main file has the empty path. */
export type LinkedFile = Span & { readonly path: string };

/** Returns the files of a text, in order. A text without imports has one. */
export const filesOf: (source: Source) => readonly LinkedFile[] = memoized(({ text }) => {
  const files: LinkedFile[] = [];
  let open = { path: '', start: 0 };
  for (const { 0: line, 1: path = '', index } of text.matchAll(/\n\/\/ #file ([^\n]+)\n/g)) {
    files.push({ ...open, end: index });
    open = { path, start: index + line.length };
  }
  return [...files, { ...open, end: text.length }];
});

/** Appends a file to a linked text. All earlier offsets stay valid. */
export function withFile(source: Source, path: string, text: string): Source {
  return { name: source.name, text: `${source.text}\n// #file ${path}\n${text}` };
}

/** Resolves a path against the folder of another file. */
export function pathBeside(file: string, path: string): string {
  return posix.isAbsolute(path) ? posix.normalize(path) : posix.join(posix.dirname(file), path);
}

/** A span within one file. `name` and `index` are those of that file. */
export type Location = { readonly name: string; readonly index: LineIndex; readonly span: Span };

const indexedFiles = memoized((source: Source) =>
  filesOf(source).map(({ path, start, end }) => ({
    name: path === '' ? source.name : pathBeside(source.name, path),
    index: lineIndex(source.text.slice(start, end)),
    start,
  })),
);

/** Finds the file that contains a span of a linked text. */
export function locationOf(source: Source, span: Span): Location {
  const files = indexedFiles(source);
  const { name, index, start } = files.findLast((file) => file.start <= span.start) ?? at(files, 0);
  return { name, index, span: { start: span.start - start, end: span.end - start } };
}
