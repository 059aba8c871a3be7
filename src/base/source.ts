/**
 * Source texts, spans and positions. Offsets count UTF-16 code units, like string indices. Lines
 * and columns are 1-based, and columns count code points.
 */

/** A text and its name in diagnostics: the path as the user gave it, or `<stdin>`. */
export type Source = { readonly name: string; readonly text: string };

/** A half-open range of offsets. An empty span points between two characters. */
export type Span = { readonly start: number; readonly end: number };

export type Position = { readonly line: number; readonly column: number };

export function span(start: number, end: number): Span {
  return { start, end };
}

/** Returns the smallest span that covers both arguments. */
export function cover(first: Span, second: Span): Span {
  return { start: Math.min(first.start, second.start), end: Math.max(first.end, second.end) };
}

export function textAt(source: Source, at: Span): string {
  return source.text.slice(at.start, at.end);
}

/** A text with the offset at which each line starts. Lines end at `\n`, `\r\n` or a lone `\r`. */
export type LineIndex = { readonly text: string; readonly starts: readonly number[] };

export function lineIndex(text: string): LineIndex {
  const starts = [0];
  for (let offset = 0; offset < text.length; offset++) {
    const code = text.charCodeAt(offset);
    if (
      code === lineFeed ||
      (code === carriageReturn && text.charCodeAt(offset + 1) !== lineFeed)
    ) {
      starts.push(offset + 1);
    }
  }
  return { text, starts };
}

/** Returns the line and column of an offset, which is first clamped to the text. */
export function positionAt(index: LineIndex, offset: number): Position {
  const clamped = Math.max(0, Math.min(offset, index.text.length));
  const line = lineAt(index.starts, clamped);
  const start = index.starts[line - 1] ?? 0;
  return { line, column: codePoints(index.text, start, clamped) + 1 };
}

/** Returns the span of a 1-based line, without its line terminator. */
export function lineSpan(index: LineIndex, line: number): Span {
  const start = index.starts[line - 1] ?? index.text.length;
  let end = index.starts[line] ?? index.text.length;
  while (end > start && isLineEnd(index.text.charCodeAt(end - 1))) end--;
  return { start, end };
}

/**
 * Returns the span to display for `at`, clamped to the text. A span at the end of the file moves
 * back over trailing whitespace, so that "expected `;`" points just after the last token.
 */
export function shownSpan(index: LineIndex, at: Span): Span {
  const length = index.text.length;
  const start = Math.max(0, Math.min(at.start, length));
  if (start < length) return { start, end: Math.max(start, Math.min(at.end, length)) };
  let last = length;
  while (last > 0 && isBlank(index.text.charCodeAt(last - 1))) last--;
  return { start: last, end: last };
}

const lineFeed = 10;
const carriageReturn = 13;

function isLineEnd(code: number): boolean {
  return code === lineFeed || code === carriageReturn;
}

function isBlank(code: number): boolean {
  return code === 32 || code === 9 || isLineEnd(code);
}

function lineAt(starts: readonly number[], offset: number): number {
  let low = 0;
  let high = starts.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    if ((starts[middle] ?? 0) <= offset) low = middle;
    else high = middle;
  }
  return low + 1;
}

function codePoints(text: string, start: number, end: number): number {
  let count = 0;
  for (let offset = start; offset < end; offset++) {
    const code = text.charCodeAt(offset);
    const continues = code >= 0xdc00 && code <= 0xdfff && offset > start;
    if (!continues) count++;
  }
  return count;
}
