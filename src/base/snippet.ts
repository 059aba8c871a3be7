/**
 * Draws source snippets for diagnostics: numbered source lines, each followed by one row of markers
 * per marked span.
 *
 * Markers are aligned by display width. Tabs are expanded, wide characters take two columns, and
 * control characters are replaced by visible ones.
 */
import stringWidth from 'string-width';
import { defined } from './assert.ts';
import { groupBy } from './collections.ts';
import { defaultLimits } from './limits.ts';
import { sorted } from './order.ts';
import { type LineIndex, lineSpan, positionAt, type Span, shownSpan } from './source.ts';

/** A span to underline, with `^` if it is primary and with `-` otherwise. */
export type Mark = {
  readonly span: Span;
  readonly message: string;
  readonly rank: 'primary' | 'secondary';
};

/** Functions that colour the elements of a diagnostic. Each receives text without newlines. */
export type Palette = {
  readonly error: (text: string) => string;
  readonly warning: (text: string) => string;
  readonly note: (text: string) => string;
  /** Line numbers, bars, arrows and secondary markers. */
  readonly frame: (text: string) => string;
  readonly strong: (text: string) => string;
};

export type SnippetStyle = {
  /** The width of the line numbers, in digits. */
  readonly gutter: number;
  readonly frame: (text: string) => string;
  readonly primary: (text: string) => string;
};

/** Returns the lines of the snippet, from the first source line to the last row of markers. */
export function drawSnippet(
  index: LineIndex,
  marks: readonly Mark[],
  style: SnippetStyle,
): readonly string[] {
  const rows: string[] = [];
  let previous: number | undefined;
  for (const excerpt of excerptsOf(index, marks)) {
    rows.push(...rowsBetween(index, previous, excerpt.line, style));
    rows.push(sourceRow(excerpt.text, excerpt.line, style));
    for (const mark of excerpt.marks) rows.push(markerRow(excerpt.text, mark, style));
    previous = excerpt.line;
  }
  return rows;
}

/** Returns the largest line number that `drawSnippet` prints for these spans. */
export function lastLineShown(index: LineIndex, spans: readonly Span[]): number {
  return Math.max(1, ...spans.map((at) => positionAt(index, shownSpan(index, at).start).line));
}

/** Returns a gutter without a line number. */
export function emptyGutter(style: SnippetStyle): string {
  return style.frame(`${' '.repeat(style.gutter)} |`);
}

/** Replaces unprintable characters with visible ones of the same length, so offsets stay valid. */
export function visible(text: string): string {
  return text.replace(unprintable, (character) => {
    const code = character.charCodeAt(0);
    // Unicode has a picture for each ASCII control character, from U+2400 on.
    if (code < 0x20) return String.fromCharCode(0x2400 + code);
    return code === 0x7f ? '\u2421' : '\ufffd';
  });
}

/** Control characters except tab, lone surrogates, line separators and bidirectional controls. */
const unprintable = /(?!\t)[\p{Cc}\p{Cs}\u2028-\u202e\u2066-\u2069]/gu;

/** A mark within one line. `start` and `end` are offsets into the excerpt's text. */
type LineMark = Mark & { readonly line: number; readonly start: number; readonly end: number };

/** A source line, or a slice of a long one, with the marks to draw under it. */
type Excerpt = {
  readonly line: number;
  readonly text: string;
  readonly marks: readonly LineMark[];
};

function excerptsOf(index: LineIndex, marks: readonly Mark[]): readonly Excerpt[] {
  const located = marks.map((mark) => locateMark(index, mark));
  const ordered = sorted(located, (a, b) => a.line - b.line || a.start - b.start || a.end - b.end);
  const byLine = groupBy(ordered, ({ line }) => line);
  return [...byLine].flatMap(([line, group]) => excerptsOfLine(index, line, group));
}

/** Assigns a mark to its first line. The label of a multi-line span also gives its last line. */
function locateMark(index: LineIndex, mark: Mark): LineMark {
  const shown = shownSpan(index, mark.span);
  const { line } = positionAt(index, shown.start);
  const whole = lineSpan(index, line);
  const start = Math.min(shown.start, whole.end) - whole.start;
  const end = Math.min(shown.end, whole.end) - whole.start;
  const lastLine = positionAt(index, Math.max(shown.start, shown.end - 1)).line;
  const message =
    lastLine > line ? `${mark.message} (up to line ${lastLine})`.trim() : mark.message;
  return { ...mark, message: visible(message), line, start, end: Math.max(start, end) };
}

/** Returns one excerpt for a line that fits, and otherwise one excerpt around each mark. */
function excerptsOfLine(
  index: LineIndex,
  line: number,
  marks: readonly LineMark[],
): readonly Excerpt[] {
  const at = lineSpan(index, line);
  const text = index.text.slice(at.start, at.end);
  if (text.length <= defaultLimits.snippetColumnsMax) return [{ line, text: visible(text), marks }];
  return marks.map((mark) => cutAround(text, line, mark));
}

const ellipsis = '\u2026';

function cutAround(text: string, line: number, mark: LineMark): Excerpt {
  const columns = defaultLimits.snippetColumnsMax;
  const last = Math.max(0, text.length - columns);
  const from = Math.max(0, Math.min(mark.start - Math.floor(columns / 4), last));
  const to = Math.min(text.length, from + columns);
  const before = from > 0 ? ellipsis : '';
  const after = to < text.length ? ellipsis : '';
  const shift = before.length - from;
  const moved = { ...mark, start: mark.start + shift, end: Math.min(mark.end, to) + shift };
  return { line, text: before + visible(text.slice(from, to)) + after, marks: [moved] };
}

/** Fills the gap between two shown lines: a single line is printed, and more become `...`. */
function rowsBetween(
  index: LineIndex,
  previous: number | undefined,
  next: number,
  style: SnippetStyle,
): readonly string[] {
  if (previous === undefined || next - previous <= 1) return [];
  if (next - previous > 2) return [style.frame('...')];
  const at = lineSpan(index, previous + 1);
  const text = index.text.slice(at.start, at.end);
  if (text.length > defaultLimits.snippetColumnsMax) return [style.frame('...')];
  return [sourceRow(visible(text), previous + 1, style)];
}

function sourceRow(text: string, line: number, style: SnippetStyle): string {
  const number = style.frame(`${String(line).padStart(style.gutter)} |`);
  return `${number} ${expandTabs(text)}`.trimEnd();
}

function markerRow(text: string, mark: LineMark, style: SnippetStyle): string {
  const left = displayWidth(text.slice(0, mark.start));
  const width = Math.max(1, displayWidth(text.slice(0, mark.end)) - left);
  const paint = mark.rank === 'primary' ? style.primary : style.frame;
  const markers = (mark.rank === 'primary' ? '^' : '-').repeat(width);
  const words = mark.message === '' ? markers : `${markers} ${mark.message}`;
  return `${emptyGutter(style)} ${' '.repeat(left)}${paint(words)}`;
}

const tabColumns = 4;

function displayWidth(text: string): number {
  return stringWidth(expandTabs(text));
}

function expandTabs(text: string): string {
  const [first, ...rest] = text.split('\t');
  let expanded = defined(first, 'a split string has a first part');
  for (const part of rest) {
    expanded += ' '.repeat(tabColumns - (stringWidth(expanded) % tabColumns)) + part;
  }
  return expanded;
}
