/** Lays out borderless tables and paragraphs for a given width in columns. */

import Table from 'cli-table3';
import stringWidth from 'string-width';

export type Align = 'left' | 'right';

const noBorders = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
};

/** The spaces between two table columns when there is enough room. */
const widestGap = 3;

/** Formats a table as lines without trailing spaces. */
export function table(
  rows: readonly (readonly string[])[],
  align: readonly Align[] = [],
  gap: number = widestGap,
): readonly string[] {
  if (rows.length === 0) return [];
  const grid = new Table({
    chars: { ...noBorders, middle: ' '.repeat(gap) },
    style: { 'padding-left': 0, 'padding-right': 0, compact: true, head: [], border: [] },
    colAligns: [...align],
  });
  grid.push(...rows.map((row) => [...row]));
  return grid
    .toString()
    .split('\n')
    .map((line) => line.trimEnd());
}

/**
 * Fits a table to a width by dropping trailing columns, keeping at least `minColumns`, and then by
 * narrowing the gaps. `shown` is the number of columns kept.
 */
export function fitTable(
  rows: readonly (readonly string[])[],
  columns: number,
  {
    align = [],
    minColumns = 1,
  }: { readonly align?: readonly Align[]; readonly minColumns?: number } = {},
): { readonly lines: readonly string[]; readonly shown: number } {
  const columnCount = Math.max(0, ...rows.map((row) => row.length));
  for (let shown = columnCount; ; shown--) {
    const kept = rows.map((row) => row.slice(0, shown));
    const fits = (lines: readonly string[]): boolean =>
      lines.every((line) => stringWidth(line) <= columns);
    const lines = table(kept, align.slice(0, shown));
    if (fits(lines)) return { lines, shown };
    if (shown > minColumns) continue;
    const closer = table(kept, align.slice(0, shown), 2);
    return { lines: fits(closer) ? closer : table(kept, align.slice(0, shown), 1), shown };
  }
}

/**
 * Fits a table to a width without losing cells. Cells that do not fit go below their row, prefixed
 * with their column heading.
 */
export function foldTable(
  rows: readonly (readonly string[])[],
  columns: number,
  head: readonly string[] = [],
): readonly string[] {
  const titled = head.length === 0 ? rows : [head, ...rows];
  const { lines, shown } = fitTable(titled, columns);
  const columnCount = Math.max(0, ...titled.map((row) => row.length));
  if (shown === columnCount) return lines;
  const headLines = lines.slice(0, head.length === 0 ? 0 : 1);
  const result = [...headLines];
  for (const [at, row] of rows.entries()) {
    const folded = row.flatMap((cell, column) =>
      column < shown || cell === '' ? [] : [`${head[column] ?? ''} ${cell}`.trim()],
    );
    result.push(lines[headLines.length + at] ?? '');
    result.push(...indented(wrap(folded.join(', '), columns - 4), 4));
  }
  return result;
}

/** Wraps text at word boundaries. Lines after the first are indented by `hanging` columns. */
export function wrap(text: string, columns: number, hanging: number = 0): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(/\s+/)) {
    const room = columns - (lines.length === 0 ? 0 : hanging);
    if (line === '') line = word;
    else if (stringWidth(line) + 1 + stringWidth(word) <= room) line += ` ${word}`;
    else {
      lines.push(line);
      line = word;
    }
  }
  const all = [...lines, line];
  return all.map((each, at) => (at === 0 ? each : ' '.repeat(hanging) + each));
}

export function indented(lines: readonly string[], columns: number = 2): readonly string[] {
  return lines.map((line) => ' '.repeat(columns) + line);
}

/** Wraps text beside a label that is padded to `width` columns. */
export function labelled(
  label: string,
  text: string,
  columns: number,
  width: number = 10,
): readonly string[] {
  const [first = '', ...rest] = wrap(text, columns - width);
  return [label.padEnd(width) + first, ...indented(rest, width)];
}

/** Truncates text to a width, ending it with an ellipsis. */
export function truncate(text: string, columns: number): string {
  if (stringWidth(text) <= columns) return text;
  return `${text.slice(0, Math.max(1, columns - 1))}…`;
}
