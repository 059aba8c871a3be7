/** Maps the embedded code of a class back to its files, through minifying, probes and bundling. */

import { SourceMap, type SourceMapping } from 'node:module';
import type { CodePlace } from '../../language/ir/method.ts';

/** A text that esbuild has written, with its source map as JSON. */
export interface Mapped {
  readonly code: string;
  readonly map: string;
}

/** Probes move the columns, so each name of the bundle is followed by its position, from 0. */
export function positionMark({ line, character }: { line: number; character: number }): string {
  return `/*at ${line} ${character}*/`;
}

/** `marked` is the text from which `minified` was made, and `prefix` precedes it in the embedded code. */
export function codePlaces(
  bundle: Mapped,
  marked: string,
  minified: Mapped,
  prefix: string,
): readonly CodePlace[] {
  const [inFiles, inMarked] = [lookUpIn(bundle), lookUpIn(minified)];
  const markedLines = marked.split('\n');
  const placeAt = (line: number, column: number): string => {
    const { originalLine = 0, originalColumn } = inMarked(line, column);
    const mark = /\/\*at (\d+) (\d+)\*\//.exec(
      markedLines[originalLine]?.slice(originalColumn) ?? '',
    );
    if (mark === null) return places.at(-1)?.[2] ?? '';
    const { originalSource: file, originalLine: row = 0 } = inFiles(
      Number(mark[1]),
      Number(mark[2]),
    );
    return file === undefined || notOfUser.test(file) ? '' : `${file}:${row + 1}`;
  };
  const firstLine = prefix.split('\n').length;
  const firstColumn = prefix.length - prefix.lastIndexOf('\n');
  const places: CodePlace[] = [];
  for (const [line, text] of minified.code.split('\n').entries()) {
    for (const { index } of text.matchAll(/[\w$]+/g)) {
      const place = placeAt(line, index);
      const column = index + (line === 0 ? firstColumn : 1);
      if (place !== places.at(-1)?.[2]) places.push([firstLine + line, column, place]);
    }
  }
  return places;
}

const notOfUser = /node_modules\/|class\/guest\/|<stdin>/;

/** Lines and columns count from 0. A variable that the bundler has renamed has its `name` in the source. */
export function lookUpIn({
  map,
}: Mapped): (line: number, column: number) => Partial<SourceMapping & { name: string }> {
  const parsed = new SourceMap(JSON.parse(map));
  return (line, column) => parsed.findEntry(line, column);
}
