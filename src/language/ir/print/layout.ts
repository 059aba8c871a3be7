/** Line breaking for printed programs, by greedy filling. */

const lineWidth = 100;

/** The extra indentation of continuation lines, in columns. */
const continuation = 2;

/** The unbreakable pieces of a declaration or clause. A space or a line break separates them. */
export type Pieces = readonly string[];

/** Fills lines from the left, indented by `indent` columns. An overlong piece gets its own line. */
export function fill(pieces: Pieces, indent: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const piece of pieces) {
    const depth = lines.length === 0 ? indent : indent + continuation;
    if (line === '') line = piece;
    else if (depth + line.length + 1 + piece.length <= lineWidth) line += ` ${piece}`;
    else {
      lines.push(' '.repeat(depth) + line);
      line = piece;
    }
  }
  if (line === '') return lines;
  lines.push(' '.repeat(lines.length === 0 ? indent : indent + continuation) + line);
  return lines;
}

/**
 * Returns the pieces of a comma-separated list between `before` and `after`, one piece per item.
 */
export function enclosed(before: string, items: Pieces, after: string): Pieces {
  if (items.length === 0) return [before + after];
  return items.map((item, index) => {
    const start = index === 0 ? before : '';
    return start + item + (index === items.length - 1 ? after : ',');
  });
}

/** Concatenates the parts, with a comma after each but the last. */
export function separated(parts: readonly Pieces[]): Pieces {
  return parts.flatMap((part, index) => {
    const isLast = index === parts.length - 1;
    return part.map((piece, at) => (at === part.length - 1 && !isLast ? `${piece},` : piece));
  });
}

/** Joins the pieces into one unbreakable piece if that fits in `width` columns. */
export function joinIfFits(pieces: Pieces, width: number = lineWidth - 10): Pieces {
  const text = pieces.join(' ');
  return text.length <= width ? [text] : pieces;
}

/** Appends `suffix` to the last piece. */
export function withSuffix(pieces: Pieces, suffix: string): Pieces {
  return pieces.map((piece, index) => (index === pieces.length - 1 ? piece + suffix : piece));
}
