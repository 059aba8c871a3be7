/** Formats Markdown tables line by line, because a benchmark may take minutes for one row. */

/** The header row and the separator below it. */
export function headerLines(columns: readonly string[]): string {
  return `${tableLine(columns)}\n|${columns.map(() => '---|').join('')}`;
}

export function tableLine(cells: readonly (string | number)[]): string {
  return `| ${cells.join(' | ')} |`;
}

/** Formats a ratio for a cell: `3.90x`. */
export function times(ratio: number): string {
  return `${ratio.toFixed(2)}x`;
}
