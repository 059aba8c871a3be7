/** Formats Markdown tables line by line, because a benchmark may take minutes for one row. */

/** The header row and the separator below it. */
export function headerLines(columns: readonly string[]): string {
  return `${tableLine(columns)}\n|${columns.map(() => '---|').join('')}`;
}

export type Cells = readonly (string | number)[];

export function tableLine(cells: Cells): string {
  return `| ${cells.join(' | ')} |`;
}

export function table(columns: readonly string[], rows: readonly Cells[]): string {
  return [headerLines(columns), ...rows.map(tableLine)].join('\n');
}

/** Formats a ratio for a cell: `3.90x`. */
export function times(ratio: number): string {
  return `${ratio.toFixed(2)}x`;
}
